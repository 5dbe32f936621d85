/** The words that list watches and sessions: wchs, wchc, wchp and dump. As in Apache ZooKeeper, only data and exists watches count. */
import type {
  SessionIdsByExpiry,
  SessionsView,
  WatchesView,
} from '@quorate/replica/monitoring/inspection'
import type { EphemeralListing, InspectedServer, ListedConnection } from './inspected-server.ts'
import { javaSocketAddress } from './connection-words.ts'
import { javaDate } from './java-text.ts'

/** Text in parts that each take little time to produce. The return value is the last part. */
export type TextParts = Generator<string, string, void>

const partLength = 65_536

export function* watchReport(word: 'wchs' | 'wchc' | 'wchp', watches: WatchesView): TextParts {
  while (watches.sweep()) yield ''
  if (word === 'wchs') {
    const { connectionCount, pathCount, watchCount } = watches
    return `${connectionCount} connections watching ${pathCount} paths\nTotal watches:${watchCount}\n`
  }
  let part = ''
  for (const line of bounded(word === 'wchc' ? pathsBySession(watches) : sessionsByPath(watches))) {
    part += line
    if (part.length < partLength) continue
    yield part
    part = ''
    while (watches.sweep()) yield ''
  }
  return `${part}\n`
}

function* pathsBySession(watches: WatchesView): IterableIterator<string> {
  for (const [sessionId, paths] of watches.pathsBySessionId) {
    yield `0x${sessionId.toString(16)}\n`
    for (const path of paths) yield `\t${path}\n`
  }
}

function* sessionsByPath(watches: WatchesView): IterableIterator<string> {
  for (const [path, sessionIds] of watches.sessionIdsByPath) {
    yield `${path}\n`
    for (const sessionId of sessionIds) yield `\t0x${sessionId.toString(16)}\n`
  }
}

/**
 * The word `dump`: sessions grouped by expiry time, their ephemeral nodes, and connections grouped by expiry time. A learner does not know
 * when global sessions expire, so it lists them with their timeouts.
 * @param listing on a partitioned server, the ephemeral nodes of all groups
 */
export function dump(server: InspectedServer, listing?: EphemeralListing): string {
  const sessions = server.sessions()
  const wallOffsetMs = server.wallMs() - server.monotonicMs()
  const pathsBySessionId = listing?.pathsBySessionId ?? sessions.ephemeralPathsBySessionId
  const omissions = listing?.omissions.map((reason) => `(the list may be incomplete: ${reason})\n`)
  return (
    `SessionTracker dump:\n${trackedSessions(sessions, wallOffsetMs)}` +
    `ephemeral nodes dump:\n${[...bounded(ephemerals(pathsBySessionId))].join('')}${omissions?.join('') ?? ''}` +
    `Connections dump:\nConnections ${sets(connectionSets(server, sessions), wallOffsetMs)}`
  )
}

type LinesByExpiryMs = ReadonlyMap<number, readonly string[]>

function sets(linesByExpiryMs: LinesByExpiryMs, wallOffsetMs: number): string {
  const times = [...linesByExpiryMs.keys()].toSorted((a, b) => a - b)
  const total = times.reduce((sum, time) => sum + linesByExpiryMs.get(time)!.length, 0)
  let text = `Sets (${times.length})/(${total}):\n`
  for (const time of times) {
    const lines = linesByExpiryMs.get(time)!
    text += `${lines.length} expire at ${javaDate(time + wallOffsetMs)}:\n`
    for (const line of lines) text += `\t${line}\n`
  }
  return text
}

function trackedSessions(sessions: SessionsView, wallOffsetMs: number): string {
  const { localSessionIdsByExpiryMs: local, sessionIdsByExpiryMs: global } = sessions
  const asSets = (ids: SessionIdsByExpiry): string =>
    `Session ${sets(sessionSets(ids), wallOffsetMs)}`
  const localText = local === undefined ? '' : `Local ${asSets(local)}`
  if (global === undefined) return localText + sessionTimeouts(sessions)
  return localText + (local === undefined ? '' : 'Global ') + asSets(global)
}

function sessionSets(idsByExpiryMs: SessionIdsByExpiry): LinesByExpiryMs {
  return new Map(
    [...idsByExpiryMs].map(([time, ids]) => [time, ids.map((id) => `0x${id.toString(16)}`)]),
  )
}

/** Sorted by session ID as a signed number, as in Java. */
function sessionTimeouts({ timeoutMsBySessionId }: SessionsView): string {
  const lines = [...timeoutMsBySessionId]
    .map(([id, timeoutMs]) => ({ id, signed: BigInt.asIntN(64, id), timeoutMs }))
    .toSorted((a, b) => (a.signed < b.signed ? -1 : 1))
    .map(({ id, timeoutMs }) => `0x${id.toString(16)}\t${timeoutMs}ms\n`)
  return `Global Sessions(${lines.length}):\n${lines.join('')}`
}

function* ephemerals(byId: EphemeralListing['pathsBySessionId']): IterableIterator<string> {
  yield `Sessions with Ephemerals (${byId.size}):\n`
  for (const [id, paths] of byId) {
    yield `0x${id.toString(16)}:\n`
    for (const path of paths) yield `\t${path}\n`
  }
}

/**
 * Compatibility: `dump` lists a connection under its session's expiry time, its handshake deadline, or, on a learner, its last
 * response plus the session timeout. ZooKeeper keeps a separate expiry queue for connections, with coarser times.
 */
function connectionSets(server: InspectedServer, sessions: SessionsView): LinesByExpiryMs {
  const expiryById = new Map<bigint, number>()
  const { sessionIdsByExpiryMs: global, localSessionIdsByExpiryMs: local } = sessions
  for (const [time, ids] of [...(global ?? []), ...(local ?? [])])
    for (const id of ids) expiryById.set(id, time)
  const linesByExpiryMs = new Map<number, string[]>()
  for (const connection of server.connections()) {
    const time = expiryById.get(connection.view.sessionId) ?? expiryOf(connection)
    const lines = linesByExpiryMs.get(time) ?? []
    const { remoteAddress, remotePort, sessionId } = connection.view
    const address = javaSocketAddress(remoteAddress, remotePort)
    lines.push(`ip: ${address} sessionId: 0x${sessionId.toString(16)}`)
    linesByExpiryMs.set(time, lines)
  }
  return linesByExpiryMs
}

/** The time by which the client must send something. Used when the leader, not this server, expires the session. */
function expiryOf({ view }: ListedConnection): number {
  return Math.max(view.establishedAtMs, view.lastResponseAtMs) + view.sessionTimeoutMs
}

/** The maximum length of a list, in characters. */
const lengthMax = 64 * 1_048_576

/**
 * Limits the lines of an answer that could be arbitrarily long.
 *
 * Compatibility: four-letter words truncate lists of watches and ephemeral nodes at 64 MiB, with a line that says so. ZooKeeper has no
 * limit.
 */
function* bounded(lines: Iterable<string>): IterableIterator<string> {
  let length = 0
  for (const line of lines) {
    length += line.length
    if (length > lengthMax) break
    yield line
  }
  if (length > lengthMax) yield '(the list is too long, and ends here)\n'
}
