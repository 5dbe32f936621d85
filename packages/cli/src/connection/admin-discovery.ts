/**
 * Finds a server's admin port from its client address, with the words `srvr` and `admn`, which no whitelist disables. No credentials
 * are sent before the port is known. See docs/adr/0042.
 */
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { formatHostPort, type HostPort, isWildcardHost } from '@quorate/protocol/peer/host-port'
import { type AdminListing, parseAdminListing } from '@quorate/server/four-letter-words/admin-word'
import { isLoopback } from '@quorate/server/monitoring/open-risks'
import { DataToolError } from '../backup/data-tool-error.ts'
import { askCommand } from './admin-api.ts'
import { commandRequest } from './admin-request.ts'
import type { LoadedTls } from './security-options.ts'
import { askAnyMember } from './sightings.ts'
import { diagnoseTls, tlsConnectOptions } from './tls-diagnosis.ts'

export interface AdminAddress {
  /** Its path is that of the admin commands. */
  readonly url: URL
  /** The name to expect in the certificate, if that is not the URL's host. */
  readonly servername?: string
}

interface Search {
  /** What a single address means if it is not a client port. */
  readonly direct: URL | undefined
  readonly tls: LoadedTls | undefined
  readonly timeoutMs: number
  readonly warn: (text: string) => void
}

type Finding =
  | { readonly type: 'found'; readonly admin: AdminAddress; readonly isServing: boolean }
  /** The port has answered in another protocol, or is waiting for more input, as an HTTP server may. */
  | { readonly type: 'foreign' | 'closed' | 'unusable'; readonly problem: string }

const probeMsMax = 5_000
const defaultPorts = { client: 2181, admin: 8080 } as const

/**
 * @returns at least one address; those of serving servers come first
 * @throws DataToolError SERVER_UNREACHABLE or ADMIN_PORT_UNKNOWN
 */
export async function findAdminServers(
  addresses: readonly HostPort[],
  search: Search,
): Promise<readonly AdminAddress[]> {
  const { direct } = search
  const first = addresses[0]!
  if (direct && first.port === defaultPorts.admin) return [{ url: direct }]
  const findings = await Promise.all(addresses.map((address) => examine(address, search)))
  const found = findings
    .filter((finding) => finding.type === 'found')
    .toSorted((a, b) => Number(b.isServing) - Number(a.isServing))
  if (direct && (await meansAdminServer(direct, first, findings[0]!, search)))
    return [{ url: direct }]
  if (found.length > 0) return found.map(({ admin }) => admin)
  const problems = await Promise.all(
    findings.map(async (finding, at) => {
      const address = addresses[at]!
      const [diagnosis] = finding.type === 'closed' ? await diagnoseTls([address], search.tls) : []
      return diagnosis ?? `${formatHostPort(address)} ${'problem' in finding && finding.problem}`
    }),
  )
  const isReached = findings.some((finding) => finding.type === 'unusable')
  throw new DataToolError(
    isReached ? 'ADMIN_PORT_UNKNOWN' : 'SERVER_UNREACHABLE',
    `Cannot reach an admin server. ${problems.join(' ')}`,
  )
}

/** A host without a port has two meanings. Its default admin port wins, because existing scripts rely on that meaning. */
async function meansAdminServer(
  direct: URL,
  address: HostPort,
  finding: Finding,
  { tls, timeoutMs, warn }: Search,
): Promise<boolean> {
  const isBareHost = direct.port !== '' && direct.port !== `${address.port}`
  if (finding.type === 'foreign') return true
  if (finding.type === 'closed' || !isBareHost) return isBareHost
  const reported = finding.type === 'found' ? finding.admin.url : undefined
  if (reported?.href === direct.href) return true
  const credentials = { ...(tls && { tls }) }
  const server = { url: direct, credentials, timeoutMs: Math.min(timeoutMs, probeMsMax) }
  const answer = await askCommand(commandRequest(server, 'ruok')).catch(() => undefined)
  if (answer?.json?.['command'] !== 'ruok') return false
  if (reported?.port !== direct.port)
    warn(
      `Using the admin server at ${direct.origin}, which may not belong to the server at ${formatHostPort(address)}. To choose, give a port in --server.`,
    )
  return true
}

async function examine(address: HostPort, { tls, timeoutMs }: Search): Promise<Finding> {
  const probeMs = Math.min(timeoutMs, probeMsMax)
  let secure = tls && tlsConnectOptions(address, tls)
  let answer = await askAnyMember(address, 'srvr', secure, probeMs)
  if (secure && answer.problem?.startsWith('no answer') === false) {
    // The TLS options may be meant only for the admin port.
    secure = undefined
    answer = await askAnyMember(address, 'srvr', secure, probeMs)
  }
  if (answer.text === undefined) {
    const type = answer.problem.startsWith('no answer') ? 'foreign' : 'closed'
    return { type, problem: `cannot be reached (${answer.problem}).` }
  }
  const version = /^Zookeeper version: (.*)/m.exec(answer.text)?.[1]
  if (version === undefined && !answer.text.startsWith('This ZooKeeper instance'))
    return { type: 'foreign', problem: 'is not a client port.' }
  const { text = '' } =
    version?.includes('quorate') === false
      ? {}
      : await askAnyMember(address, 'admn', secure, probeMs)
  const admin = await adminAddressOf(address, parseAdminListing(text), tls !== undefined)
  if (typeof admin === 'string') return { type: 'unusable', problem: admin }
  return { type: 'found', admin, isServing: version !== undefined }
}

/**
 * @param listing undefined for Apache ZooKeeper
 * @returns the address, or else the problem and its remedy
 */
export async function adminAddressOf(
  { host, port }: HostPort,
  listing: AdminListing | undefined,
  hasTls: boolean,
): Promise<AdminAddress | string> {
  const giveUrl = 'Pass the URL of its admin server, as in --server http://HOST:8080.'
  if (listing === undefined) {
    // With another client port, several servers may share the host, and the default admin port may belong to any of them.
    if (port !== defaultPorts.client) return `does not report its admin port. ${giveUrl}`
    return { url: urlOf(hasTls, { host, port: defaultPorts.admin }, '/commands') }
  }
  const { admin, clientPorts } = listing
  if (admin === null)
    return 'has no admin server. Set admin.enableServer=true and a free admin.serverPort.'
  if (!clientPorts.includes(port))
    return `is forwarded to another port, so the admin port ${admin.port} may be too. ${giveUrl}`
  const resolved = (await lookup(host, { all: true }).catch(() => [])).map((one) => one.address)
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map((i) => i.address))
  const isLocal = resolved.some((one) => isLoopback(one) || own.includes(one))
  if (isLoopback(admin.address) && !isLocal)
    return `has its admin server on ${formatHostPort({ host: admin.address, port: admin.port })}, which only its own machine can reach. Run the command there, or set admin.serverAddress.`
  const isSecure = !admin.acceptsHttp || (hasTls && admin.acceptsHttps)
  if (hasTls && !isSecure && !isLocal)
    return `has an admin server without HTTPS, so the login would not be encrypted. Set admin.portUnification=true, or accept that with --server ${urlOf(false, { host, port: admin.port }, '').origin}.`
  const isSameHost = isWildcardHost(admin.address) || resolved.includes(admin.address)
  const target = { host: isSameHost ? host : admin.address, port: admin.port }
  const url = urlOf(isSecure, target, admin.commandUrl)
  return isSameHost || isIP(host) !== 0 ? { url } : { url, servername: host }
}

function urlOf(isSecure: boolean, address: HostPort, path: string): URL {
  return new URL(`${isSecure ? 'https' : 'http'}://${formatHostPort(address)}${path}`)
}
