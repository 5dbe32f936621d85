/** A replica's statistics, and the views that report them. */
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { Watcher, WatchTable } from '@quorate/tree/watches/watch-table'
import { AccessState } from '../access/access-state.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import { FrontStats } from '../front/front-stats.ts'
import type { ServerView, SessionIdsByExpiry, SessionsView, WatchesView } from './inspection.ts'
import { type Counts, zeroCounts } from './metric-set.ts'
import type { Authority } from '../roles/authority.ts'
import type { Session } from '../sessions/session-tracker.ts'

/** What a replica counts. Each key is a field of `ReplicaStats.counters`. */
export const replicaCounts = {
  change_streams_waiting: {
    type: 'gauge',
    name: 'quorate_change_streams_waiting',
    help: 'Change streams that are waiting for their next batch of changes.',
    mntr: 'change_streams_waiting',
  },
  changes_delivered: {
    type: 'counter',
    name: 'quorate_changes_delivered_total',
    help: 'Events sent to change streams.',
    mntr: 'changes_delivered',
  },
  commit_count: {
    type: 'counter',
    name: 'quorate_applied_transactions_total',
    help: 'Transactions applied while serving, in any role.',
    mntr: 'applied_txn_count',
  },
  connection_revalidate_count: {
    type: 'counter',
    name: 'connection_revalidate_count',
    help: 'Requests to resume a session.',
    overGroups: 'root',
  },
  connections_resumed: {
    type: 'counter',
    name: 'quorate_connections_resumed_total',
    help: 'Client connections that were kept through a leader change.',
    mntr: 'connections_resumed',
    overGroups: 'root',
  },
  requests_resubmitted: {
    type: 'counter',
    name: 'quorate_requests_resubmitted_total',
    help: 'Requests that were in flight during a leader change, and that the server submitted again.',
    mntr: 'requests_resubmitted',
  },
  revalidate_count: {
    type: 'counter',
    name: 'revalidate_count',
    help: 'Requests to resume a session that this leader received from learners.',
    overGroups: 'root',
  },
  stale_sessions_expired: {
    type: 'counter',
    name: 'stale_sessions_expired',
    help: 'Sessions that this server has expired.',
    overGroups: 'root',
  },
  watches_refused: {
    type: 'counter',
    name: 'quorate_watches_refused_total',
    help: 'Watches refused because of `quorate.longWatchPathBytes`.',
    mntr: 'watches_refused',
  },
} as const

export class ReplicaStats {
  readonly front: FrontStats = new FrontStats()
  readonly access: AccessState = new AccessState()
  /** The watches of the tree that is being served, if one is. */
  watches: WatchTable | undefined
  readonly counters: Counts<typeof replicaCounts> = zeroCounts(replicaCounts)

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
            znodes.ephemeralPaths(id).map((path) => utf8Decode(path, 0, path.length)),
          ]),
        ))
      },
    }
  }

  watchesView(watches: WatchTable): WatchesView {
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
      pathsBySessionId: pathsBySessionId(watches),
      sessionIdsByPath: sessionIdsByPath(watches),
    }
  }
}

function* pathsBySessionId(watches: WatchTable): WatchesView['pathsBySessionId'] {
  function* pathsOf(watcher: Watcher): Iterable<string> {
    for (const path of watches.dataPathsOf(watcher)) yield utf8Decode(path)
  }
  for (const watcher of watches.dataWatchers()) yield [sessionIdOf(watcher), pathsOf(watcher)]
}

function* sessionIdsByPath(watches: WatchTable): WatchesView['sessionIdsByPath'] {
  for (const [path, watchers] of watches.dataWatchersByPath())
    yield [utf8Decode(path), watchers.map(sessionIdOf)]
}

function idsByExpiry(sessions: ReadonlyMap<number, ReadonlySet<Session>>): SessionIdsByExpiry {
  return new Map([...sessions].map(([at, bucket]) => [at, Array.from(bucket, ({ id }) => id)]))
}

/** All watchers of a replica's tree are its connections. */
function sessionIdOf(watcher: Watcher): SessionId {
  return (watcher as ClientConnection).sessionId
}
