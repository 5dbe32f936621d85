import { ErrorCode, EventType, type SessionId, WatcherType } from '@quorate/protocol'
import type { Checker } from '../../../checkers/checker.ts'
import { watchKind } from '../../../client/client-watches.ts'
import type { Operation, WatchLists } from '../../../client/operation.ts'
import type { Invoked, Notified, Observation, Replied } from '../../../history/observation.ts'
import { isTenant } from '../../../workload/guarded.ts'
import type { CombinedHistory } from '../../model/combined-history.ts'
import { unitOf } from '../../model/units.ts'
import type { SessionViews } from './session-views.ts'
import { SessionWatches, type WatchKind } from './session-watches.ts'

interface Watcher {
  readonly watches: SessionWatches
  /** The session's latest connection. */
  connection?: number
  /** For each movable subtree, the commit index that its watch events have reached on this connection. */
  readonly floorByUnit: Map<string, number>
  /** For each unanswered `setWatches`, the paths of its one-shot watches. They may fire without a change. */
  readonly restoring: (readonly string[])[]
}

const lastingKinds = ['persistent', 'recursive'] as const

/**
 * Watches behave as on one server, wherever their units (movable subtrees) are and however often they move. Runs after `CrossGroupOrder`.
 *
 * 1. Every event reports a committed change that a watch covers, and no change is reported twice. Only the restoration of one-shot
 *    watches after a reconnect may cause extra events.
 * 2. The events of one unit arrive in the order of its changes.
 * 3. No event is lost: it arrives before any reply that shows a later state, of whichever group. As in Apache ZooKeeper, persistent
 *    watches miss what happens between two connections, and a watch on an absent node misses a node that came and went meanwhile.
 */
export class WatchEvents implements Checker {
  readonly name = 'watch-events'
  readonly #history: CombinedHistory
  readonly #views: SessionViews
  readonly #watchers = new Map<SessionId, Watcher>()

  constructor(history: CombinedHistory, views: SessionViews) {
    this.#history = history
    this.#views = views
  }

  observe(observation: Observation): string | undefined {
    // Grants withhold some of a tenant's events.
    if ('client' in observation && isTenant(observation.client)) return undefined
    if (observation.type === 'connected') {
      const watcher = this.#watcher(observation.session)
      watcher.connection = observation.connection
      return this.#disconnected(watcher)
    }
    // A moving client discards what its old connection still delivers.
    if ('session' in observation && 'connection' in observation && 'client' in observation)
      if (this.#watcher(observation.session).connection !== observation.connection) return undefined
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

  #invoked({ session, operation }: Invoked): undefined {
    const watcher = this.#watcher(session)
    const { byKind } = watcher.watches
    // Events may precede the reply to the request that sets a persistent watch.
    const allow = (kind: WatchKind, path: string): void => {
      const watch = byKind[kind].get(path)
      if (watch === undefined)
        byKind[kind].set(path, { mayAfter: this.#views.of(session).floor, mustAfter: Infinity })
    }
    if (operation.type === 'addWatch') allow(watchKind(operation, true)!, operation.path)
    if (operation.type === 'removeWatches') {
      const watch = byKind[removedKind(operation)].get(operation.path)
      if (watch !== undefined) watch.mustAfter = Infinity
    }
    if (operation.type !== 'setWatches') return
    const { watches } = operation
    watcher.restoring.push([...watches.data, ...watches.exist, ...watches.child])
    // A client that has renewed its session also restores the one-shot watches of the old one.
    for (const kind of Object.keys(watches) as WatchKind[])
      for (const path of watches[kind]) allow(kind, path)
  }

  #replied({ client, session, xid, operation, err }: Replied): string | undefined {
    const watcher = this.#watcher(session)
    const { shown } = this.#views.of(session)
    const lost = shown && watcher.watches.firstUnreported(shown.earliest)
    if (lost !== undefined)
      return `${client} got the reply to ${xid}, which shows index ${shown?.earliest}, without event ${lost.event} for ${lost.path} at index ${lost.index}`
    if (operation === undefined) return undefined
    if (operation.type === 'setWatches') this.#restored(watcher, operation.watches)
    else this.#answered(watcher, session, operation, err)
    return undefined
  }

  #answered({ watches }: Watcher, session: SessionId, operation: Operation, err: number): void {
    if (operation.type === 'removeWatches' && err === ErrorCode.Ok)
      watches.byKind[removedKind(operation)].delete(operation.path)
    const kind = watchKind(operation, err === ErrorCode.Ok)
    if (kind === undefined || !('path' in operation)) return
    const { shown, floor } = this.#views.of(session)
    const old = watches.byKind[kind].get(operation.path)
    watches.byKind[kind].set(operation.path, {
      mayAfter: old?.mayAfter ?? shown?.earliest ?? floor,
      mustAfter: Math.min(old?.mustAfter ?? Infinity, shown?.latest ?? this.#history.index),
    })
  }

  #restored(watcher: Watcher, lists: WatchLists): void {
    const { byKind } = watcher.watches
    const { tree, index } = this.#history
    watcher.restoring.shift()
    for (const kind of lastingKinds)
      for (const path of lists[kind]) byKind[kind].get(path)!.mustAfter = index
    for (const path of lists.exist) {
      const watch = byKind.exist.get(path)
      if (watch === undefined) continue
      const deletion = tree.changesOf(path).findLast(({ event }) => event === EventType.nodeDeleted)
      watch.mustAfter = Math.max(watch.mustAfter, deletion?.index ?? 0)
    }
  }

  #notified({ client, session, event, path }: Notified): string | undefined {
    // The combined tree leaves out the node of the limits.
    if (path.startsWith('/zookeeper/cluster')) return undefined
    const { watches, restoring, floorByUnit } = this.#watcher(session)
    const mayBeExtra = restoring.some((paths) => paths.includes(path))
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

  #disconnected({ watches, floorByUnit, restoring }: Watcher): undefined {
    restoring.length = 0
    for (const kind of lastingKinds) watches.byKind[kind].clear()
    floorByUnit.clear()
  }

  #watcher(session: SessionId): Watcher {
    let watcher = this.#watchers.get(session)
    if (watcher === undefined) {
      const watches = new SessionWatches(this.#history.tree)
      watcher = { watches, floorByUnit: new Map(), restoring: [] }
      this.#watchers.set(session, watcher)
    }
    return watcher
  }
}

/** The workload removes persistent watches only. */
function removedKind({ kind }: { readonly kind: WatcherType }): WatchKind {
  return kind === WatcherType.persistentRecursive ? 'recursive' : 'persistent'
}
