/** The arguments of `quorate certificates`. */
import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'

export interface CertificateArguments {
  /** The host names and addresses of each server. The first one names its files. */
  readonly servers: readonly (readonly string[])[]
  readonly clients: readonly string[]
  readonly browsers: readonly string[]
  readonly directory: string
  /** A client certificate from a new CA is of no use to existing servers, so a new CA needs a host or `--out`. */
  readonly mayCreateAuthority: boolean
  /** Where the files are on the servers. */
  readonly installDirectory: string
  readonly port: number
}

export const certificatesSyntax: Syntax<CertificateArguments> = defineSyntax({
  name: 'certificates',
  usage: ['HOST[,ALIAS...]... [options]'],
  description: `Creates a private CA, a key store for each server and client, and the zoo.cfg lines
that turn on TLS. Name each server as the other servers reach it. After commas,
add the other names, wildcards and addresses by which clients reach it.

Run the command again with the same --out to add servers or clients. It keeps the
CA, and renews the named certificates if they expire within 30 days. Certificates
last one year.`,
  operandsMax: Infinity,
  options: {
    out: {
      value: 'DIR',
      read: checkedDirectory,
      default: 'quorate-certificates',
      help: 'directory for the files',
    },
    client: {
      value: 'NAME',
      multiple: true,
      read: checkedClient,
      default: 'admin',
      help: 'issue a client certificate for CN=NAME; can be repeated, and needs no HOST',
    },
    browser: {
      value: 'NAME',
      multiple: true,
      read: checkedClient,
      help: 'like --client, and also write client-NAME.p12 for a browser, and print its password',
    },
    'install-dir': {
      value: 'DIR',
      read: checkedDirectory,
      help: 'where the files will be on the servers (default: as --out)',
    },
    port: {
      value: 'PORT',
      read: whole({ max: 65_535 }),
      default: '2281',
      help: 'the secureClientPort',
    },
  },
  examples: [
    'zk1 zk2 zk3,10.0.0.3 --install-dir /etc/quorate/tls',
    '--client billing --out ~/quorate',
    '--browser ann --out ~/quorate',
  ],
  exitCodes: { 0: 'success', 1: 'the files could not be written' },
  parse(
    { out, client, browser: browsers, 'install-dir': installDirectory = out, port },
    hosts,
    { given },
  ): CertificateArguments {
    const wantsClients = hosts.length > 0 || given.has('client')
    if (!wantsClients && browsers.length === 0)
      throw new Error('No host was given. Name each server as the other servers reach it.')
    const servers = hosts.map((names) => names.split(',').map(checkedHost))
    const repeated = servers.find(([name], i) => servers.findIndex(([other]) => other === name) < i)
    if (repeated !== undefined) throw new Error(`The host ${repeated[0]} was given twice.`)
    const mayCreateAuthority = hosts.length > 0 || given.has('out')
    const clients = [...new Set([...(wantsClients ? client : []), ...browsers])]
    return {
      servers,
      clients,
      browsers,
      directory: out,
      mayCreateAuthority,
      installDirectory,
      port,
    }
  },
})

function checkedHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, '$1').toLowerCase()
  const isAddress = isIP(host) !== 0 && !host.includes('%')
  if (isAddress || (host.length <= 200 && /^(?:\*\.)?\w[\w-]*(?:\.\w[\w-]*)*$/.test(host)))
    return host
  throw new Error(`Invalid host "${text}": expected a host name or an IP address, without a port.`)
}

function checkedClient(name: string, option: string): string {
  if (/^\w[\w.@-]{0,63}$/.test(name)) return name
  throw new Error(`Invalid ${option} "${name}": expected up to 64 letters, digits or "_.@-".`)
}

function checkedDirectory(path: string, option: string): string {
  if (path !== '' && !/\p{Cc}/u.test(path)) return resolve(path)
  throw new Error(`Invalid ${option} "${path}": expected a path without control characters.`)
}
