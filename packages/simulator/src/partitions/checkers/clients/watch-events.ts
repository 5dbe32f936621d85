import { ErrorCode } from '@quorate/protocol/client/error-code'
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { ServerRules } from '../../../checkers/access/server-rules.ts'
import type { Checker } from '../../../checkers/checker.ts'
import { watchKind } from '../../../client/client-watches.ts'
import type { Operation, WatchLists } from '../../../client/operation.ts'
import type {
  Connected,
  Invoked,
  Notified,
  Observation,
  Replied,
} from '../../../history/observation.ts'
import { isTenant } from '../../../workload/guarded.ts'
import { isRefusedByGrants } from '../../../workload/tenants.ts'
import type { CombinedChronicle } from '../../model/combined-chronicle.ts'
import { unitOf } from '../../model/units.ts'
import type { SessionViews } from './session-views.ts'
import { SessionWatches, type WatchKind } from './session-watches.ts'
import { TenantRights } from './tenant-rights.ts'

interface Watcher {
  readonly watches: SessionWatches
  /** The session's latest connection. */
  connection?: number
  /** For each movable subtree, the commit index that its watch events have reached on this connection. */
  readonly floorByUnit: Map<string, number>
  /** The lists of each `setWatches` whose events may still arrive. Their one-shot watches may fire without a change. */
  readonly restoring: WatchLists[]
  /**
   * The paths of those lists whose watch for a creation the client has dropped, because another restored watch has reported a deletion.
   * The server sets that watch nonetheless, as Apache ZooKeeper does.
   */
  readonly dropped: Set<string>
  /** The commit index at the start of the connection. */
  connectedAt: number
  /** The commit index at which the last answered request was sent, and then that of each unanswered one. */
  sentAt: number[]
  /** Only a tenant has them. */
  readonly rights: TenantRights | undefined
  /** A tenant's login, until the reply after its own. If it follows `setWatches`, the events that were kept for it arrive in between. */
  login?: { readonly credentials: string; readonly isLate: boolean; err?: number } | undefined
}

const oneShotKinds = ['data', 'exist', 'child'] as const
const lastingKinds = ['persistent', 'recursive'] as const

/**
 * Watches behave as on one server, wherever their units (movable subtrees) are and however often they move. Runs after `CrossGroupOrder`.
 *
 * 1. Every event reports a committed change that a watch covers, and no change is reported twice. Only the restoration of one-shot
 *    watches after a reconnect may cause extra events.
 * 2. The events of one unit arrive in the order of its changes.
 * 3. No event is lost: it arrives before any reply that shows a later state, of whichever group. As in Apache ZooKeeper, persistent
 *    watches miss what happens between two connections, and a watch on an absent node misses a node that came and went meanwhile.
 * 4. Only the events that `TenantRights` excuses may be held back from a tenant. They arrive before the first reply after access has
 *    returned, and `OwedEvents` requires them.
 */
export class WatchEvents implements Checker {
  readonly name = 'watch-events'
  readonly #chronicle: CombinedChronicle
  readonly #views: SessionViews
  readonly #watchers = new Map<SessionId, Watcher>()
  readonly #rules = new ServerRules()
  readonly #tenants: TenantRights[] = []

  constructor(chronicle: CombinedChronicle, views: SessionViews) {
    this.#chronicle = chronicle
    this.#views = views
  }

  /** Takes an observation of a replica of the root group, which stores the access rules. */
  observeRoot(observation: Observation): void {
    this.#rules.follow(observation)
    for (const rights of this.#tenants) rights.refresh(this.#chronicle.index)
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'connected') return this.#connected(observation)
    // A client restores no watches when it resumes a session that it has given up.
    if (observation.type === 'lost' && observation.what === 'its session')
      this.#watchers.delete(observation.session)
    if ('session' in observation && 'connection' in observation && 'client' in observation) {
      const watcher = this.#watchers.get(observation.session)
      if (watcher?.connection !== observation.connection) {
        // A moving client discards what its old connection still delivers, except for the events of a move that it gives up.
        if (observation.type === 'notified')
          watcher?.watches.excuseOneShots(observation.event, observation.path)
        return undefined
      }
    }
    switch (observation.type) {
      case 'invoked':
        return this.#invoked(observation)
      case 'replied':
        return this.#replied(observation)
      case 'notified':
        return this.#notified(observation)
      case 'disconnected':
        return this.#disconnected(this.#watcher(observation.session))
      default:
        return undefined
    }
  }

  #connected({ client, session, connection, server }: Connected): undefined {
    const { tree, index } = this.#chronicle
    if (!this.#watchers.has(session)) {
      const rights = isTenant(client) ? new TenantRights() : undefined
      if (rights !== undefined) this.#tenants.push(rights)
      const watches = new SessionWatches(tree, rights)
      this.#watchers.set(session, {
        watches,
        rights,
        floorByUnit: new Map(),
        restoring: [],
        dropped: new Set(),
        sentAt: [],
        connectedAt: index,
      })
    }
    const watcher = this.#watcher(session)
    this.#disconnected(watcher)
    watcher.connection = connection
    watcher.connectedAt = index
    watcher.sentAt = [index]
    watcher.rights?.moved(this.#rules.of(server), index)
  }

  #invoked({ session, operation }: Invoked): undefined {
    const watcher = this.#watcher(session)
    const { byKind } = watcher.watches
    watcher.sentAt.push(this.#chronicle.index)
    // Events may precede the reply to the request that sets a persistent watch.
    const allow = (kind: WatchKind, path: string): void => {
      const watch = byKind[kind].get(path)
      if (watch === undefined)
        byKind[kind].set(path, { mayAfter: this.#views.of(session).floor, mustAfter: Infinity })
      else watch.isDropped = false
    }
    if (operation.type === 'auth' && watcher.rights !== undefined)
      watcher.login = { credentials: operation.credentials, isLate: watcher.restoring.length > 0 }
    if (operation.type === 'addWatch') allow(watchKind(operation, true)!, operation.path)
    if (operation.type === 'removeWatches') {
      const watch = byKind[removedKind(operation)].get(operation.path)
      if (watch !== undefined) watch.mustAfter = Infinity
    }
    if (operation.type !== 'setWatches') return
    const { watches } = operation
    watcher.restoring.push(watches)
    // A client that has renewed its session also restores the one-shot watches of the old one.
    for (const kind of Object.keys(watches) as WatchKind[])
      for (const path of watches[kind]) allow(kind, path)
  }

  #replied(reply: Replied): string | undefined {
    const { client, session, xid, operation, err } = reply
    const watcher = this.#watcher(session)
    if (operation !== undefined) watcher.sentAt.shift()
    this.#followLogin(watcher, reply)
    const { shown } = this.#views.of(session)
    const lost = shown && watcher.watches.firstUnreported(shown.earliest)
    if (lost !== undefined)
      return `${client} got the reply to ${xid}, which shows index ${shown?.earliest}, without event ${lost.event} for ${lost.path} at index ${lost.index}`
    if (operation === undefined || isRefusedByGrants(reply)) return undefined
    if (operation.type !== 'setWatches') this.#answered(watcher, session, operation, err)
    else if (watcher.login === undefined) this.#restored(watcher, session)
    return undefined
  }

  #followLogin(watcher: Watcher, { session, operation, err }: Replied): void {
    const { login, rights, restoring } = watcher
    if (login === undefined) return
    if (operation?.type === 'auth') login.err = err
    else if (login.err !== undefined) {
      watcher.login = undefined
      if (login.err === ErrorCode.Ok) rights!.loggedIn(login.credentials)
      if (login.isLate) while (restoring.length > 0) this.#restored(watcher, session)
    }
  }

  #answered({ watches }: Watcher, session: SessionId, operation: Operation, err: number): void {
    if (operation.type === 'removeWatches' && err === ErrorCode.Ok)
      watches.byKind[removedKind(operation)].delete(operation.path)
    const kind = watchKind(operation, err === ErrorCode.Ok)
    if (kind === undefined || !('path' in operation)) return
    const { shown, floor } = this.#views.of(session)
    const old = watches.byKind[kind].get(operation.path)
    const setAt = shown?.earliest ?? floor
    const live = watches.mayBeSpent(kind, operation.path) ? undefined : old
    watches.byKind[kind].set(operation.path, {
      mayAfter: old?.mayAfter ?? setAt,
      mustAfter: Math.min(live?.mustAfter ?? Infinity, shown?.latest ?? this.#chronicle.index),
      setAt,
    })
  }

  #restored(watcher: Watcher, session: SessionId): void {
    const { byKind } = watcher.watches
    const { tree, index } = this.#chronicle
    const lists = watcher.restoring.shift()!
    for (const kind of oneShotKinds)
      for (const path of lists[kind]) {
        const watch = byKind[kind].get(path)
        if (watch === undefined || watch.isDropped === true || watcher.rights === undefined)
          continue
        // The client does not know that a withheld event has used up its watch, so it sets the watch again.
        if (watch.mustAfter === Infinity || watcher.watches.mayBeSpent(kind, path))
          Object.assign(watch, { mustAfter: index, setAt: this.#views.of(session).floor })
      }
    excuseForbidden(watcher, lists)
    for (const kind of lastingKinds)
      for (const path of lists[kind]) byKind[kind].get(path)!.mustAfter = index
    for (const path of lists.exist) {
      if (watcher.dropped.delete(path))
        byKind.exist.set(path, { mayAfter: this.#views.of(session).floor, mustAfter: Infinity })
      const watch = byKind.exist.get(path)
      if (watch === undefined) continue
      const deletion = tree.changesOf(path).findLast(({ event }) => event === EventType.nodeDeleted)
      watch.mustAfter = Math.max(watch.mustAfter, deletion?.index ?? 0)
    }
  }

  #notified({ client, session, event, path }: Notified): string | undefined {
    // The combined tree leaves out the node of the limits.
    if (path.startsWith('/zookeeper/cluster')) return undefined
    const watcher = this.#watcher(session)
    const { watches, restoring, floorByUnit, login, rights, sentAt } = watcher
    if (event === EventType.nodeDeleted && restoring.some(({ exist }) => exist.includes(path)))
      watcher.dropped.add(path)
    const mayBeExtra =
      login?.isLate === true ||
      rights?.mayWithhold({ event, path, index: sentAt[0]! }) === true ||
      restoring.some((lists) => oneShotKinds.some((kind) => lists[kind].includes(path)))
    const changes = watches.report(event, path, mayBeExtra)
    if (mayBeExtra) return undefined
    const received = `${client} received event ${event} for ${path}`
    if (changes.length === 0)
      return `${received}, which is not the next change that its watches cover: it is extra, or an earlier one was lost`
    const unit = unitOf(path)
    const floor = floorByUnit.get(unit ?? '/') ?? 0
    const earliest = changes.find(({ index }) => index >= floor)
    if (earliest === undefined)
      return `${received} of index ${changes.at(-1)!.index} after an event of index ${floor} in the same unit`
    floorByUnit.set(unit ?? '/', earliest.index)
    const view = this.#views.of(session)
    view.eventFloor = Math.max(view.eventFloor, earliest.index)
    return undefined
  }

  #disconnected(watcher: Watcher): undefined {
    const { watches, floorByUnit, restoring, rights } = watcher
    for (const lists of restoring.splice(0)) excuseForbidden(watcher, lists)
    rights?.moved(undefined, this.#chronicle.index)
    watcher.login = undefined
    for (const kind of lastingKinds) watches.byKind[kind].clear()
    floorByUnit.clear()
    watcher.dropped.clear()
  }

  #watcher(session: SessionId): Watcher {
    return this.#watchers.get(session)!
  }
}

/** A one-shot watch that fires as it is restored is used up, even if grants withhold the event. */
function excuseForbidden({ watches, rights, connectedAt }: Watcher, lists: WatchLists): void {
  for (const kind of oneShotKinds)
    for (const path of lists[kind]) {
      const watch = watches.byKind[kind].get(path)
      const event = kind === 'child' ? EventType.nodeChildrenChanged : EventType.nodeDataChanged
      if (watch !== undefined && rights?.mayWithhold({ event, path, index: connectedAt }) === true)
        watch.mustAfter = Infinity
    }
}

/** The workload removes persistent watches only. */
function removedKind({ kind }: { readonly kind: WatcherType }): WatchKind {
  return kind === WatcherType.persistentRecursive ? 'recursive' : 'persistent'
}
