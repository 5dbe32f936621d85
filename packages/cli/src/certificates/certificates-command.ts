/** `quorate certificates`: writes a CA, key stores for servers and clients, and the zoo.cfg lines that use them. */
import { isIPv6 } from 'node:net'
import { printableText } from '@quorate/log'
import { readCommandLine } from '../arguments/command-line.ts'
import { type CertificateArguments, parseCertificateArguments } from './certificate-arguments.ts'
import {
  authorityKeyName,
  CertificateDirectory,
  keyStoreName,
  trustStoreName,
} from './certificate-directory.ts'
import { CertificateError } from './certificate-error.ts'
import { connectCommand, tlsLines } from './tls-instructions.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

const usage = `usage: quorate certificates HOST[,ALIAS...]... [options]

Creates a private CA, a key store for each server and client, and the zoo.cfg lines
that turn on TLS. Name each server as its server.N line does. Add the other names
and addresses by which clients reach it after commas.

Run the command again to add servers or clients. It keeps the CA, and renews the
named certificates if they expire within 30 days. Certificates last one year.

options
  --out DIR           directory for the files (default ./quorate-certificates)
  --client NAME       issue a client certificate for CN=NAME; can be repeated
                      (default admin)
  --install-dir DIR   where the files will be on the servers (default: as --out)
  --port PORT         the secureClientPort (default 2281)
  --help              show this help

Exit codes: 0 success, 1 could not write the files, 2 invalid arguments.
`

/** @returns the exit code */
export async function run(args: readonly string[]): Promise<number> {
  const options = readCommandLine(
    { name: 'certificates', usage, parse: parseCertificateArguments },
    args,
  )
  if (typeof options === 'number') return options
  ignoreClosedOutput()
  try {
    await writeFiles(options)
    if (options.servers.length > 0) explain(options)
    return 0
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error
    process.stderr.write(`quorate certificates: ${printableText(error.message)} (${error.code})\n`)
    return 1
  }
}

async function writeFiles(options: CertificateArguments): Promise<void> {
  const directory = await CertificateDirectory.open(options.directory)
  say(`Certificates in ${directory.path}`)
  for (const hosts of options.servers) {
    const name = hosts[0]!
    const outcome = await directory.ensureServer(name, hosts)
    const file = keyStoreName('server', name)
    // The empty first line allows appending to a file that lacks its last line end.
    const lines = [
      '',
      `secureClientPort=${options.port}`,
      ...tlsLines(options.installDirectory, name, true),
    ]
    directory.write(file.replace(/pem$/, 'cfg'), `${lines.join('\n')}\n`, 0o644)
    say(`  ${outcome.padEnd(8)} ${file}  for ${hosts.join(', ')}`)
  }
  for (const name of options.clients) {
    const outcome = await directory.ensureClient(name)
    say(`  ${outcome.padEnd(8)} ${keyStoreName('client', name)}  for x509:CN=${name}`)
  }
}

function explain({
  servers,
  clients,
  directory,
  installDirectory,
  port,
}: CertificateArguments): void {
  const addresses = servers.map(([host]) => `${isIPv6(host!) ? `[${host}]` : host}:${port}`)
  say('\nOn each server:')
  say(`  1. Put ${trustStoreName} and its server-HOST.pem in ${installDirectory}.`)
  say('  2. Append its server-HOST.cfg to zoo.cfg. Remove clientPort to refuse plaintext clients.')
  say('  3. Start the server.')
  say(`Keep ${authorityKeyName} off the servers: it can issue a certificate for any name.`)
  say(`\nConnect with:\n  ${connectCommand(addresses.join(','), directory, clients[0]!)}`)
}

function say(text: string): void {
  process.stdout.write(`${text.split('\n').map(printableText).join('\n')}\n`)
}
