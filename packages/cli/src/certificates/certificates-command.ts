/** `quorate certificates`: writes a CA, key stores for servers and clients, and the zoo.cfg lines that use them. */
import { isIPv6 } from 'node:net'
import { printableText } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { type CertificateArguments, certificatesSyntax } from './certificate-arguments.ts'
import {
  authorityKeyName,
  CertificateDirectory,
  hasAuthority,
  keyStoreName,
  trustStoreName,
} from './certificate-directory.ts'
import { CertificateError } from './certificate-error.ts'
import { connectCommand, tlsLines } from './tls-instructions.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

export const run: Command = defineCommand(certificatesSyntax, async (options) => {
  ignoreClosedOutput()
  await writeFiles(options)
  if (options.servers.length > 0) explain(options)
})

async function writeFiles(options: CertificateArguments): Promise<void> {
  const isNew = !hasAuthority(options.directory)
  if (isNew && !options.mayCreateAuthority)
    throw new CertificateError(
      'CERTIFICATE_AUTHORITY_MISSING',
      `There is no CA in ${options.directory}, and your servers would not trust a new one. Pass --out with the directory that holds their ${authorityKeyName}.`,
    )
  const directory = await CertificateDirectory.open(options.directory)
  say(`Certificates in ${directory.path}`)
  if (isNew)
    say(
      `  created  ${trustStoreName}  a new CA, which existing servers do not trust. To use theirs, name its directory with --out.`,
    )
  for (const hosts of options.servers) {
    const outcome = await directory.ensureServer(hosts[0]!, hosts)
    say(`  ${outcome.padEnd(8)} ${keyStoreName('server', hosts[0]!)}  for ${hosts.join(', ')}`)
  }
  for (const name of options.clients) {
    const outcome = await directory.ensureClient(name)
    say(`  ${outcome.padEnd(8)} ${keyStoreName('client', name)}  for x509:CN=${name}`)
  }
  for (const name of options.browsers) {
    const { file, password } = await directory.writeForBrowser(name)
    say(`  written  ${file}  to import into a browser with the password ${password}`)
  }
  // The settings come last, so that they stay as they are if a key store is refused.
  for (const name of options.servers.map(([host]) => host!)) {
    const file = keyStoreName('server', name)
    // The empty first line allows appending to a file that lacks its last line end.
    const lines = [
      '',
      `secureClientPort=${options.port}`,
      ...tlsLines(options.installDirectory, name, true),
    ]
    directory.write(file.replace(/pem$/, 'cfg'), `${lines.join('\n')}\n`, 0o644)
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
