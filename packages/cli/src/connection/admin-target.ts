/** The options with which a command reaches an admin server. */
import { parseConnectString } from '@quorate/client/connection/connect-string'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { Given, Values } from '../arguments/syntax.ts'
import type { Messages } from '../terminal/messages.ts'
import { type AdminAddress, findAdminServers } from './admin-discovery.ts'
import type { AdminServer } from './admin-request.ts'
import { invalidOptions } from './connection-error.ts'
import {
  type ConnectionFlags,
  connectionFlagsOf,
  hasFlag,
  isGiven,
  onlyFlags,
  securityOptions,
  serverOption,
} from './connection-flags.ts'
import { srvRefusal, warnOfMisplacedChroot } from './listed-servers.ts'
import { loadConnectionSecurity } from './connection-security.ts'
import { type SessionOptions, sessionOptions } from './tool-session.ts'

export const adminOptions: SessionOptions = {
  server: serverOption("client addresses, or an admin server's URL"),
  timeout: {
    ...sessionOptions.timeout,
    default: '10m',
    help: 'the longest wait for the server; a bare number means milliseconds',
  },
  ...securityOptions(/^(?:sasl|kerberos)/),
}

export interface AdminTarget {
  /** Empty if `--server` is a URL. */
  readonly addresses: readonly HostPort[]
  /** What `--server` means as the address of an admin server. Undefined if it lists several hosts. */
  readonly direct: URL | undefined
  readonly server: string
  readonly timeoutMs: number
  readonly flags: ConnectionFlags
  /** Whether a --tls option is on the command line, and not only in the environment. */
  readonly demandsTls: boolean
}

/** @throws Error that says which option is wrong */
export function adminTargetOf(values: Values<SessionOptions>, given: Given): AdminTarget {
  if (isGiven(given, 'sasl') || isGiven(given, 'kerberos'))
    throw new Error('SASL is not available over HTTP. Use --digest-user or --tls-cert')
  const { server = '127.0.0.1', timeout: timeoutMs } = values
  if (server.includes('@'))
    throw new Error('--server must not contain credentials. Use --digest-user')
  const flags = onlyFlags(connectionFlagsOf(values, given), 'digest', 'tls')
  if (server.startsWith('dns-srv://')) throw srvRefusal(server)
  if (!server.includes('://')) warnOfMisplacedChroot(server)
  const addresses = server.includes('://')
    ? []
    : parseConnectString(server.replace(/\/.*/s, '')).servers
  const direct = addresses.length > 1 ? undefined : directUrl(server, hasFlag(flags, 'tls'))
  return { addresses, direct, server, timeoutMs, flags, demandsTls: isGiven(given, 'tls') }
}

/** A path in the address replaces `/commands`, for a server that sets `admin.commandURL`. */
function directUrl(server: string, isSecure: boolean): URL {
  const hasScheme = server.includes('://')
  const url = URL.parse(hasScheme ? server : `${isSecure ? 'https' : 'http'}://${server}`)
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new Error(
      `Invalid --server "${server}": expected client addresses such as zk1:2181, or a URL such as http://zk1:8080`,
    )
  if (!hasScheme && !/:\d+(\/|$)/.test(server)) url.port = '8080'
  url.pathname = url.pathname.replace(/(\/snapshot)?\/*$/, '') || '/commands'
  url.search = ''
  return url
}

/** The first of the listed servers that can take a request. */
export async function adminServerOf(target: AdminTarget, messages: Messages): Promise<AdminServer> {
  return (await adminServersOf(target, messages))[0]!
}

/**
 * Reads the credentials, and finds the admin servers.
 * @returns the admin server of each listed server for which it is known, and at least one
 * @throws DataToolError; ConnectionOptionError
 */
export async function adminServersOf(
  { addresses, direct, server, timeoutMs, flags, demandsTls }: AdminTarget,
  { warn }: Messages,
  loaded?: AdminServer['credentials'],
): Promise<readonly AdminServer[]> {
  if (direct?.protocol === 'http:' && demandsTls)
    throw invalidOptions('The --tls options need an https:// address in --server.')
  const credentials = loaded ?? (await loadConnectionSecurity(flags, process.env, warn))
  const { tls } = credentials
  const found: readonly AdminAddress[] =
    addresses.length === 0
      ? [{ url: direct! }]
      : await findAdminServers(addresses, { direct, tls, timeoutMs, warn })
  return found.map(({ url, servername }) => ({
    url,
    timeoutMs,
    ...(url !== direct && { connectString: server }),
    credentials: { ...credentials, ...(tls && servername && { tls: { servername, ...tls } }) },
  }))
}
