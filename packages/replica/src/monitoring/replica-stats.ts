/** A replica's statistics, and the views that report them. */
import type { Platform, SessionId, Zxid } from '@quorate/protocol'
import type { Tree, Watcher, WatchTable } from '@quorate/tree'
import { type AdmissionCounters, noAdmissions } from '../admission/traffic-report.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ServerView, SessionIdsByExpiry, SessionsView, WatchesView } from './inspection.ts'
import { Latency } from './latency.ts'
import { RequestLatencies } from './request-latencies.ts'
import type { Authority } from '../roles/authority.ts'
import type { ReleaseReason } from '../hold/release-reason.ts'
import type { Session } from '../sessions/session-tracker.ts'

interface ReplicaCounters extends Record<`connections_released_${ReleaseReason}`, number> {
  /** A gauge: the requests for changes whose page has yet to be pushed. */
  change_streams_waiting: number
  /** Changes and entries of listings, counted once for each stream. */
  changes_delivered: number
  commit_count: number
  connection_revalidate_count: number
  /** Connections that were kept through a leader change. */
  connections_resumed: number
  /** Their requests that were submitted again. */
  requests_resubmitted: number
  /** Requests of learners to resume a session. */
  revalidate_count: number
  response_bytes: number
  stale_sessions_expired: number
  watch_bytes: number
  /** Watches that were not set because of `longWatchPathBytesMax`. */
  watches_refused: number
  /** A gauge: the bytes that currently count against `longWatchPathBytesMax`. */
  readonly long_watch_path_bytes: number
}

export class ReplicaStats {
  readonly latency: Latency = new Latency()
  readonly requestLatencies: RequestLatencies = new RequestLatencies()
  readonly admissions: AdmissionCounters = noAdmissions()
  receivedCount = 0
  sentCount = 0
  /** −1 before the first reply, as in Apache ZooKeeper. */
  #lastReplyBytes = -1
  #minReplyBytes = -1
  #maxReplyBytes = -1
  /** The watches of the tree that is being served, if one is. */
  watches: WatchTable | undefined
  /** By metric name. */
  readonly counters: ReplicaCounters = countersOf(this)

  recordAnswer(
    connection: ClientConnection,
    request: { readonly type: number; readonly xid: number; readonly receivedAtMs: number },
    now: { readonly nowMs: number; readonly lastZxid: Zxid },
  ): void {
    const latencyMs = now.nowMs - request.receivedAtMs
    this.sentCount++
    this.latency.record(latencyMs)
    this.requestLatencies.record(request.type, latencyMs)
    connection.latency.record(latencyMs)
    connection.lastLatencyMs = latencyMs
    connection.lastResponseAtMs = now.nowMs
    connection.lastOperation = request.type
    connection.lastZxid = now.lastZxid
    if (request.xid >= 0) connection.lastCxid = request.xid
  }

  /** Records the size of a reply, excluding the frame's length prefix. */
  recordReplyBytes(length: number): void {
    this.counters.response_bytes += length
    this.#lastReplyBytes = length
    if (length > this.#maxReplyBytes) this.#maxReplyBytes = length
    if (length < this.#minReplyBytes || this.#minReplyBytes === -1) this.#minReplyBytes = length
  }

  reset(): void {
    this.latency.reset()
    this.receivedCount = 0
    this.sentCount = 0
    this.#lastReplyBytes = -1
    this.#minReplyBytes = -1
    this.#maxReplyBytes = -1
  }

  view(
    tree: Tree,
    present: { readonly outstandingCount: number; readonly sessionCount: number },
  ): ServerView {
    return {
      latency: this.latency,
      receivedCount: this.receivedCount,
      sentCount: this.sentCount,
      outstandingCount: present.outstandingCount,
      lastZxid: tree.lastZxid,
      // Apache ZooKeeper counts the root twice, as "" and as "/".
      nodeCount: tree.znodes.count + 1,
      approximateDataSize: tree.znodes.contentBytes,
      ephemeralCount: tree.ephemeralCount,
      watchCount: tree.watches.watchCount,
      sessionCount: present.sessionCount,
      globalSessionCount: tree.timeoutMsBySession.size,
      lastReplyBytes: this.#lastReplyBytes,
      minReplyBytes: this.#minReplyBytes,
      maxReplyBytes: this.#maxReplyBytes,
    }
  }

  sessionsView(
    { znodes, timeoutMsBySession }: Tree,
    known: Pick<Authority, 'sessionsByExpiryMs' | 'localSessionsByExpiryMs'>,
    platform: Platform,
  ): SessionsView {
    const { sessionsByExpiryMs: global, localSessionsByExpiryMs: local } = known
    let paths: SessionsView['ephemeralPathsBySessionId'] | undefined
    return {
      sessionIdsByExpiryMs: global && idsByExpiry(global),
      localSessionIdsByExpiryMs: local && idsByExpiry(local),
      timeoutMsBySessionId: new Map(timeoutMsBySession),
      // Listed only on demand, because a stored tree reads its whole index of ephemerals.
      get ephemeralPathsBySessionId() {
        return (paths ??= new Map(
          Array.from(znodes.ephemeralOwners(), (id) => [
            id,
            znodes.ephemeralPaths(id).map((path) => platform.utf8Decode(path, 0, path.length)),
          ]),
        ))
      },
    }
  }

  watchesView(watches: WatchTable, platform: Platform): WatchesView {
    const text = (path: Uint8Array): string => platform.utf8Decode(path, 0, path.length)
    return {
      ...watches.dataWatchCounts(),
      pathsBySessionId: pathsBySessionId(watches, text),
      sessionIdsByPath: sessionIdsByPath(watches, text),
    }
  }
}

function* pathsBySessionId(
  watches: WatchTable,
  text: (path: Uint8Array) => string,
): WatchesView['pathsBySessionId'] {
  for (const [watcher, paths] of watches.dataPathsByWatcher())
    yield [sessionIdOf(watcher), paths.map(text)]
}

function* sessionIdsByPath(
  watches: WatchTable,
  text: (path: Uint8Array) => string,
): WatchesView['sessionIdsByPath'] {
  for (const [path, watchers] of watches.dataWatchersByPath())
    yield [text(path), watchers.map(sessionIdOf)]
}

function idsByExpiry(sessions: ReadonlyMap<number, ReadonlySet<Session>>): SessionIdsByExpiry {
  return new Map([...sessions].map(([at, bucket]) => [at, Array.from(bucket, ({ id }) => id)]))
}

/** All watchers of a replica's tree are its connections. */
function sessionIdOf(watcher: Watcher): SessionId {
  return (watcher as ClientConnection).sessionId
}

function countersOf(stats: ReplicaStats): ReplicaCounters {
  const counters: Omit<ReplicaCounters, 'long_watch_path_bytes'> = {
    change_streams_waiting: 0,
    changes_delivered: 0,
    commit_count: 0,
    connection_revalidate_count: 0,
    connections_resumed: 0,
    connections_released_timeout: 0,
    connections_released_unreachable: 0,
    connections_released_history: 0,
    connections_released_moved: 0,
    connections_released_session: 0,
    connections_released_handshake: 0,
    connections_released_output: 0,
    connections_released_leader: 0,
    connections_released_role: 0,
    connections_released_replica: 0,
    requests_resubmitted: 0,
    revalidate_count: 0,
    response_bytes: 0,
    stale_sessions_expired: 0,
    watch_bytes: 0,
    watches_refused: 0,
  }
  // A getter in the literal would make every counter slow to update.
  return Object.defineProperty(counters as ReplicaCounters, 'long_watch_path_bytes', {
    enumerable: true,
    get: () => stats.watches?.longPathBytes ?? 0,
  })
}
