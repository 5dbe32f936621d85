/** The admin commands about connections, sessions and watches. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { notServing } from '@quorate/server/four-letter-words/answer'
import {
  javaSocketAddress,
  lastOperationName,
} from '@quorate/server/four-letter-words/connection-words'
import type {
  InspectedServer,
  ListedConnection,
} from '@quorate/server/four-letter-words/inspected-server'
import { type CommandFields, type CommandValue, Entries, javaLong } from './command-json.ts'

export function connections(server: InspectedServer): CommandFields {
  const wallOffsetMs = server.wallMs() - server.monotonicMs()
  return byPort(server, (connection) => {
    const { view } = connection
    return {
      ...briefConnection(connection),
      session_id: view.sessionId,
      last_operation: lastOperationName(view),
      established: Math.round(view.establishedAtMs + wallOffsetMs),
      session_timeout: view.sessionTimeoutMs,
      last_cxid: view.lastCxid,
      last_zxid: view.lastZxid,
      last_response_time: Math.round(view.lastResponseAtMs),
      last_latency: view.lastLatencyMs,
      min_latency: view.latency.minMs,
      avg_latency: Math.floor(view.latency.averageMs),
      max_latency: view.latency.maxMs,
    }
  })
}

export function briefConnections(server: InspectedServer): CommandFields {
  return byPort(server, briefConnection)
}

function byPort(
  server: InspectedServer,
  describe: (connection: ListedConnection) => CommandFields,
): CommandFields {
  const all = [...server.connections()]
  return {
    connections: all.filter(({ isOnSecurePort }) => !isOnSecurePort).map(describe),
    secure_connections: all.filter(({ isOnSecurePort }) => isOnSecurePort).map(describe),
  }
}

function briefConnection({ view, interestOps }: ListedConnection): CommandFields {
  return {
    remote_socket_address: javaSocketAddress(view.remoteAddress, view.remotePort).slice(1),
    interest_ops: interestOps,
    outstanding_requests: view.outstandingCount,
    packets_received: view.receivedCount,
    packets_sent: view.sentCount,
  }
}

export function resetConnections(server: InspectedServer): CommandFields {
  for (const { view } of server.connections()) view.resetStats()
  return {}
}

export async function dump(server: InspectedServer): Promise<CommandFields> {
  const listing = await server.listEphemerals()
  if (!server.isServing) return { error: notServing }
  const sessions = server.sessions()
  const idsByExpiryMs = new Map(sessions.sessionIdsByExpiryMs)
  for (const [time, ids] of sessions.localSessionIdsByExpiryMs ?? [])
    idsByExpiryMs.set(time, [...(idsByExpiryMs.get(time) ?? []), ...ids])
  return {
    expiry_time_to_session_ids: new Entries(
      [...idsByExpiryMs].toSorted(([a], [b]) => a - b).map(([time, ids]) => [String(time), ids]),
    ),
    session_id_to_ephemeral_paths: new Entries(
      bySession(listing?.pathsBySessionId ?? sessions.ephemeralPathsBySessionId),
    ),
    incomplete: listing?.omissions.length === 0 ? undefined : listing?.omissions,
  }
}

export function watches(server: InspectedServer): CommandFields {
  const view = server.watches()
  const paths = view.pathsBySessionId
  return { session_id_to_watched_paths: new Entries(bySession(paths)) }
}

export async function watchesByPath(server: InspectedServer): Promise<CommandFields> {
  const view = server.watches()
  while (view.sweep()) await nextIteration()
  return { path_to_session_ids: new Entries(view.sessionIdsByPath) }
}

export async function watchSummary(server: InspectedServer): Promise<CommandFields> {
  const view = server.watches()
  while (view.sweep()) await nextIteration()
  const { connectionCount, pathCount, watchCount } = view
  return { num_connections: connectionCount, num_paths: pathCount, num_total_watches: watchCount }
}

function* bySession(
  entries: Iterable<readonly [SessionId, CommandValue]>,
): Iterable<readonly [string, CommandValue]> {
  for (const [id, value] of entries) yield [javaLong(id), value]
}
