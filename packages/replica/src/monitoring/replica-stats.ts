/** A replica's statistics, and the views that report them. */
import type { Platform, SessionId } from '@quorate/protocol'
import type { Tree, Watcher, WatchTable } from '@quorate/tree'
import { AccessState } from '../access/access-state.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import { FrontStats } from '../front/front-stats.ts'
import type { ServerView, SessionIdsByExpiry, SessionsView, WatchesView } from './inspection.ts'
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
  stale_sessions_expired: number
  /** Watches that were not set because of `longWatchPathBytesMax`. */
  watches_refused: number
  /** A gauge: the bytes that currently count against `longWatchPathBytesMax`. */
  readonly long_watch_path_bytes: number
}

export class ReplicaStats {
  readonly front: FrontStats = new FrontStats()
  readonly access: AccessState = new AccessState()
  /** The watches of the tree that is being served, if one is. */
  watches: WatchTable | undefined
  /** By metric name. */
  readonly counters: ReplicaCounters = countersOf(this)

  view(
    tree: Tree,
    present: { readonly outstandingCount: number; readonly sessionCount: number },
  ): ServerView {
    return {
      ...this.front.view,
      outstandingCount: present.outstandingCount,
      lastZxid: tree.lastZxid,
      // Apache ZooKeeper counts the root twice, as "" and as "/".
      nodeCount: tree.znodes.count + 1,
      approximateDataSize: tree.znodes.contentBytes,
      ephemeralCount: tree.ephemeralCount,
      watchCount: tree.watches.watchCount,
      sessionCount: present.sessionCount,
      globalSessionCount: tree.timeoutMsBySession.size,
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
      get connectionCount() {
        return watches.dataWatchCounts().connectionCount
      },
      get pathCount() {
        return watches.dataWatchCounts().pathCount
      },
      get watchCount() {
        return watches.dataWatchCounts().watchCount
      },
      sweep: () => watches.sweep(),
      lazyPathsBySessionId: lazyPathsBySessionId(watches, text),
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

function* lazyPathsBySessionId(
  watches: WatchTable,
  text: (path: Uint8Array) => string,
): NonNullable<WatchesView['lazyPathsBySessionId']> {
  function* pathsOf(watcher: Watcher): Iterable<string> {
    for (const path of watches.dataPathsOf(watcher)) yield text(path)
  }
  for (const watcher of watches.dataWatchers()) yield [sessionIdOf(watcher), pathsOf(watcher)]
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
    stale_sessions_expired: 0,
    watches_refused: 0,
  }
  // A getter in the literal would make every counter slow to update.
  return Object.defineProperty(counters as ReplicaCounters, 'long_watch_path_bytes', {
    enumerable: true,
    get: () => stats.watches?.longPathBytes ?? 0,
  })
}
