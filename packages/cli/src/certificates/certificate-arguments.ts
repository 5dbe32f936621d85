/** The arguments of `quorate certificates`. */
import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { wholeNumber } from '../arguments/command-line.ts'

export interface CertificateArguments {
  /** The host names and addresses of each server. The first one names its files. */
  readonly servers: readonly (readonly string[])[]
  readonly clients: readonly string[]
  readonly directory: string
  /** Where the files are on the servers. */
  readonly installDirectory: string
  readonly port: number
}

/** @throws Error that names the invalid argument */
export function parseCertificateArguments(args: readonly string[]): CertificateArguments {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      out: { type: 'string', default: 'quorate-certificates' },
      client: { type: 'string', multiple: true },
      'install-dir': { type: 'string' },
      port: { type: 'string', default: '2281' },
    },
  })
  if (positionals.length === 0 && values.client === undefined)
    throw new Error('No host was given. Name each server as its server.N line does.')
  const port = wholeNumber('--port', values.port, { max: 65_535 })
  const servers = positionals.map((names) => names.split(',').map(checkedHost))
  const repeated = servers.find(([name], i) => servers.findIndex(([other]) => other === name) < i)
  if (repeated !== undefined) throw new Error(`The host ${repeated[0]} was given twice.`)
  return {
    servers,
    clients: (values.client ?? ['admin']).map(checkedClient),
    directory: checkedDirectory('--out', values.out),
    installDirectory: checkedDirectory('--install-dir', values['install-dir'] ?? values.out),
    port,
  }
}

function checkedHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, '$1').toLowerCase()
  const isAddress = isIP(host) !== 0 && !host.includes('%')
  if (isAddress || (host.length <= 200 && /^\w[\w-]*(?:\.\w[\w-]*)*$/.test(host))) return host
  throw new Error(`Invalid host "${text}": expected a host name or an IP address, without a port.`)
}

function checkedClient(name: string): string {
  if (/^\w[\w.@-]{0,63}$/.test(name)) return name
  throw new Error(`Invalid --client "${name}": expected up to 64 letters, digits or "_.@-".`)
}

function checkedDirectory(option: string, path: string): string {
  if (path !== '' && !/\p{Cc}/u.test(path)) return resolve(path)
  throw new Error(`Invalid ${option} "${path}": expected a path without control characters.`)
}
