/** Parses `/zookeeper/config`: the members of the ensemble, their addresses, and the version of the configuration. */
import { isWildcardHost, parsePort, splitHostAndPorts } from '@quorate/protocol/peer/host-port'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ServerAddress } from '../world.ts'

/** The ensemble's membership, parsed from `/zookeeper/config`. */
export interface EnsembleConfig {
  /** The ID of the transaction that created this configuration. Pass it as `version` to `reconfig` for a conditional change. */
  readonly version: Zxid
  readonly servers: readonly EnsembleServer[]
}

/** A member of the ensemble. */
export interface EnsembleServer {
  readonly id: number
  readonly role: 'participant' | 'observer'
  /** The addresses at which other members reach this server. A server on several networks has more than one. */
  readonly addresses: readonly PeerAddress[]
  /** The address for clients. Undefined if the server's line in the configuration has no client port. */
  readonly clientAddress: ServerAddress | undefined
}

/** The host and ports that a server uses for replication and leader election. */
export interface PeerAddress {
  readonly host: string
  readonly quorumPort: number
  readonly electionPort: number
}

/** `server.1=host:2888:3888|host2:2888:3888:participant;client-host:2181` */
const serverLine = /^server\.(\d+)=([^;]+)(?:;(.*))?$/

/** Ignores other lines, such as those for groups and weights. */
export function parseEnsembleConfig(text: string): EnsembleConfig {
  const lines = text.split('\n').map((line) => line.trim())
  return {
    version: Number.parseInt(/^version=([\da-f]+)$/m.exec(text)?.[1] ?? '0', 16),
    servers: lines.flatMap((line) => serverOf(line) ?? []),
  }
}

function serverOf(line: string): EnsembleServer | undefined {
  const [, id, peers, client] = serverLine.exec(line) ?? []
  if (id === undefined || peers === undefined) return undefined
  const parts = peers.split('|').map((address) => splitHostAndPorts(address) ?? [])
  const role = parts.some((address) => address[3] === 'observer') ? 'observer' : 'participant'
  const addresses = parts.flatMap(([host, quorum = '', election = '']) => {
    const quorumPort = parsePort(quorum)
    const electionPort = parsePort(election)
    if (host === undefined || quorumPort === undefined || electionPort === undefined) return []
    return [{ host, quorumPort, electionPort }]
  })
  return { id: Number(id), role, addresses, clientAddress: clientAddressOf(client, addresses) }
}

/** If the client address has no host or a wildcard host, the host of the first peer address is used. */
function clientAddressOf(
  client: string | undefined,
  [peer]: readonly PeerAddress[],
): ServerAddress | undefined {
  const [hostOrPort = '', named] = splitHostAndPorts(client ?? '') ?? []
  const port = parsePort(named ?? hostOrPort)
  if (port === undefined) return undefined
  if (named !== undefined && !isWildcardHost(hostOrPort)) return { host: hostOrPort, port }
  return peer === undefined ? undefined : { host: peer.host, port }
}

/** The client addresses of the members. Omits members whose line has no client port, as in a legacy static configuration. */
export function memberAddresses(config: string): readonly ServerAddress[] {
  return parseEnsembleConfig(config).servers.flatMap(({ clientAddress }) => clientAddress ?? [])
}
