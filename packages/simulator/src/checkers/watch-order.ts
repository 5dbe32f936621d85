/**
 * Mirrors the watch tables that the server must keep for each connection, and derives which events must precede each reply.
 *
 * 1. Before a reply with zxid z, the client has received exactly the events that changes up to z trigger on previously set watches. None is
 *    missing or duplicated, and they are in the order of the changes.
 * 2. The events for changes since the zxid that the client passed to setWatches arrive before the reply to setWatches.
 * 3. All events for changes up to that zxid arrived on the previous connection, which is still open if the client is moving.
 * 4. For a tenant, these rules apply to exactly the events that its grants permit, from the moment that they do.
 * 5. setWatches may report an unchanged node only if the rules at its zxid have been replaced, or hid the node from a tenant.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { accessPath } from '@quorate/replica/access/access-rules'
import { watchKind } from '../client/client-watches.ts'
import type { WatchLists } from '../client/operation.ts'
import { textOf } from '../client/operation-codec.ts'
import type { CommittedTree } from '../history/committed-tree.ts'
import type { Disconnected, Notified, Observation, Replied } from '../history/observation.ts'
import { CommittedCursor, formatZxid } from '../history/txn-chronicle.ts'
import { stepsOf, type Step } from '../history/txn-steps.ts'
import { isTenant } from '../workload/guarded.ts'
import { rulesIn } from './access/access-model.ts'
import { GrantedEvents, type RuleChange, type WatchEvent } from './access/granted-events.ts'
import type { Checker } from './checker.ts'
import { WatchTables } from './watch-tables.ts'

interface WatchedConnection {
  readonly client: string
  readonly tables: WatchTables
  /** Only a tenant's connection has it. */
  readonly granted: GrantedEvents | undefined
  /** Watch events that have arrived but have not yet been checked against a reply. */
  received: Notified[]
  /** How many committed transactions have been applied to this connection's watch tables. */
  txnCount: number
  /** Whether a reply on this connection has carried a positive zxid. */
  isUsed: boolean
}

export class WatchOrder implements Checker {
  readonly name = 'watch-order'
  readonly reads: Checker['reads'] = ['connected', 'notified', 'replied', 'disconnected']
  readonly #committed: CommittedTree
  readonly #cursor: CommittedCursor
  readonly #txns: { readonly zxid: Zxid; readonly steps: readonly Step[] }[] = []
  readonly #ruleChanges: RuleChange[] = []
  readonly #connections = new Map<number, WatchedConnection>()
  /** For each client, the last closed connection that was used. */
  readonly #left = new Map<string, WatchedConnection>()

  constructor(committed: CommittedTree) {
    this.#committed = committed
    this.#cursor = new CommittedCursor(committed.chronicle)
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'connected':
        // A read-only server may report changes that were never committed.
        if (observation.isReadOnly === true) {
          this.#left.delete(observation.client)
          return undefined
        }
        this.#connections.set(observation.connection, {
          client: observation.client,
          tables: new WatchTables(),
          granted: isTenant(observation.client) ? new GrantedEvents(this.#ruleChanges) : undefined,
          received: [],
          txnCount: 0,
          isUsed: false,
        })
        return undefined
      case 'notified':
        this.#connections.get(observation.connection)?.received.push(observation)
        return undefined
      case 'replied':
        // A server negates some zxids while it holds events back.
        return this.#replied(
          observation.zxid < -1 && isTenant(observation.client)
            ? { ...observation, zxid: -observation.zxid }
            : observation,
        )
      case 'disconnected':
        this.#leave(observation)
        return undefined
      default:
        return undefined
    }
  }

  #replied(reply: Replied): string | undefined {
    const connection = this.#connections.get(reply.connection)
    const { operation, zxid } = reply
    if (connection === undefined || operation === undefined || zxid < 0) return undefined
    this.#readCommits()
    connection.granted?.replied(reply)
    if (zxid === 0) {
      // Nothing has changed yet, or this is an auth reply, which the server sends without reading the tree.
      this.#register(connection.tables, reply)
      return undefined
    }
    connection.isUsed = true
    if (operation.type === 'setWatches') {
      const problem = this.#missed(connection, operation.relativeZxid)
      if (problem !== undefined) return problem
    }
    const fired = this.#advance(connection, zxid)
    if (operation.type === 'setWatches')
      fired.push(...this.#catchUp(connection, operation.watches, operation.relativeZxid, zxid))
    const { received } = connection
    if (received.length > 0) connection.received = []
    const isReceived = (events: readonly WatchEvent[]): boolean =>
      firstDifference(withoutOmitted(events, received), received) === undefined
    const expected = withoutOmitted(
      connection.granted?.advance(fired, zxid, isReceived) ?? fired,
      received,
    )
    const at = firstDifference(expected, received)
    if (at !== undefined) {
      return `before the reply to ${reply.xid} at ${formatZxid(zxid)} on n${reply.connection} of ${reply.client}, event ${at + 1} is ${describeEvent(received[at]) ?? 'missing'}; expected ${describeEvent(expected[at]) ?? 'none'}`
    }
    this.#register(connection.tables, reply)
    return undefined
  }

  #leave({ client, connection: id }: Disconnected): void {
    const connection = this.#connections.get(id)
    this.#connections.delete(id)
    if (connection?.isUsed === true) this.#left.set(client, connection)
  }

  /** Finds an event that the client missed on its previous connection, although it claims to have all events up to `since`. */
  #missed(connection: WatchedConnection, since: Zxid): string | undefined {
    const { client } = connection
    const left =
      [...this.#connections.values()].find((it) => it.client === client && it !== connection) ??
      this.#left.get(client)
    if (left === undefined) return undefined
    this.#left.delete(client)
    const fired = this.#advance(left, since)
    // The events that follow a login are not due before a later reply.
    const due = fired.length > 0 ? left.granted?.advance(fired, since, () => true) : undefined
    const expected = withoutOmitted(due ?? fired, left.received)
    const missed = expected.find((event) => !isSameEvent(event, left.received.shift()))
    return missed === undefined
      ? undefined
      : `${client} sets its watches since ${formatZxid(since)} but has not received ${describeEvent(missed)}`
  }

  #readCommits(): void {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { zxid, txn } = next
      this.#txns.push({ zxid, steps: stepsOf(txn) })
      if (txn.body.type === OpCode.setData && txn.body.path === accessPath)
        this.#ruleChanges.push({ zxid, rules: rulesIn(textOf(txn.body.data)) })
    }
  }

  /** The events of all changes up to `zxid`. */
  #advance(connection: WatchedConnection, zxid: Zxid): WatchEvent[] {
    const events: WatchEvent[] = []
    if (connection.tables.isEmpty) connection.txnCount = this.#countUpTo(connection.txnCount, zxid)
    for (; connection.txnCount < this.#txns.length; connection.txnCount++) {
      const txn = this.#txns[connection.txnCount]!
      if (txn.zxid > zxid) break
      for (const step of txn.steps) {
        const { event, path } = step
        if (connection.tables.fire(step)) events.push({ event, path, zxid: txn.zxid })
      }
    }
    return events
  }

  /** The number of transactions up to `zxid`, which is known to be at least `least`. */
  #countUpTo(least: number, zxid: Zxid): number {
    let low = least
    let high = this.#txns.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#txns[middle]!.zxid <= zxid) low = middle + 1
      else high = middle
    }
    return low
  }

  #catchUp(
    { granted }: WatchedConnection,
    watches: WatchLists,
    since: Zxid,
    zxid: Zxid,
  ): readonly WatchEvent[] {
    const events: WatchEvent[] = []
    const tell = (path: string, event: EventType): void => {
      events.push({ event, path, zxid: -1 })
    }
    const rules = this.#ruleChanges.findLast((it) => it.zxid <= since)?.rules
    const isReplaced = this.#ruleChanges.some((it) => it.zxid > since && it.zxid <= zxid)
    const doubt = (path: string, event: EventType): void => {
      if (isReplaced || granted?.hides(rules, { event, path }) === true)
        events.push({ event, path, zxid: -1, isOptional: true })
    }
    for (const path of watches.data) {
      const node = this.#committed.nodeAt(path, zxid)
      if (node === undefined) tell(path, EventType.nodeDeleted)
      else if (node.mzxid > since) tell(path, EventType.nodeDataChanged)
      else doubt(path, EventType.nodeDataChanged)
    }
    for (const path of watches.exist)
      if (this.#committed.nodeAt(path, zxid) !== undefined) tell(path, EventType.nodeCreated)
    for (const path of watches.child) {
      const node = this.#committed.nodeAt(path, zxid)
      if (node === undefined) tell(path, EventType.nodeDeleted)
      else if (node.pzxid > since) tell(path, EventType.nodeChildrenChanged)
      else doubt(path, EventType.nodeChildrenChanged)
    }
    return events
  }

  #register(tables: WatchTables, reply: Replied): void {
    const { operation, err, zxid } = reply
    if (operation === undefined) return
    if (operation.type === 'setWatches') {
      this.#registerAgain(tables, operation.watches, operation.relativeZxid, zxid)
      return
    }
    const isFound = err === ErrorCode.Ok
    if (operation.type === 'removeWatches' && isFound) tables.remove(operation.kind, operation.path)
    if (!isFound && err !== ErrorCode.NoNode) return
    const kind = watchKind(operation, isFound)
    if (kind !== undefined && 'path' in operation) tables.add(kind, operation.path)
  }

  /** Registers the watches in a setWatches request that did not fire immediately. */
  #registerAgain(tables: WatchTables, watches: WatchLists, since: Zxid, zxid: Zxid): void {
    for (const path of watches.data) {
      const node = this.#committed.nodeAt(path, zxid)
      if (node !== undefined && node.mzxid <= since) tables.add('data', path)
    }
    for (const path of watches.exist)
      if (this.#committed.nodeAt(path, zxid) === undefined) tables.add('exist', path)
    for (const path of watches.child) {
      const node = this.#committed.nodeAt(path, zxid)
      if (node !== undefined && node.pzxid <= since) tables.add('child', path)
    }
    for (const path of watches.persistent) tables.add('persistent', path)
    for (const path of watches.recursive) tables.add('recursive', path)
  }
}

const eventNames = new Map<number, string>(
  Object.entries(EventType).map(([name, number]) => [number, name]),
)

/** Leaves out the optional events that have not arrived. */
function withoutOmitted(
  events: readonly WatchEvent[],
  received: readonly WatchEvent[],
): readonly WatchEvent[] {
  return events.filter((event) => {
    if (event.isOptional !== true) return true
    const isSame = (it: WatchEvent): boolean => isSameEvent(event, it)
    return received.filter(isSame).length >= events.filter(isSame).length
  })
}

function firstDifference(
  expected: readonly WatchEvent[],
  received: readonly WatchEvent[],
): number | undefined {
  const at = expected.findIndex((event, i) => !isSameEvent(event, received[i]))
  if (at >= 0) return at
  return received.length > expected.length ? expected.length : undefined
}

function isSameEvent(a: WatchEvent, b: WatchEvent | undefined): boolean {
  return b !== undefined && a.zxid === b.zxid && a.event === b.event && a.path === b.path
}

function describeEvent(event: WatchEvent | undefined): string | undefined {
  if (event === undefined) return undefined
  return `${eventNames.get(event.event) ?? event.event} ${event.path} at ${event.zxid}`
}
