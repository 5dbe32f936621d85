/**
 * Delays a client's request until a tree kept on disk can execute it without blocking. Later requests of the same connection wait too, so
 * their order is kept. Other connections are not affected.
 *
 * A request waits while its nodes or long child lists are being read, while it may block and this event-loop iteration allows no more
 * blocking reads, or while it is a write on the leader and too many changes are unflushed. Admission delays heavy writers before that.
 *
 * 1. The requests that have arrived after a delayed one are loaded with it, so a pipelining client waits once for many.
 * 2. Loaded nodes stay pinned until the writes that their connection has submitted are answered, because reads wait for those.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { absent } from '@quorate/tree/store/node-store'
import type { ClientConnection } from '../connection/client-connection.ts'
import { changesTree } from '../front/operations.ts'
import { operationIn } from '../front/request-view.ts'
import { type ChildListScan, ChildListScans } from './child-list-scans.ts'
import type { ColdReads, Load } from './cold-reads.ts'
import { type PathVisitor, RequestPaths } from './request-paths.ts'

/** When a request waits for its nodes, up to this many paths of the connection's later requests are prefetched with them. */
const lookAheadPathsMax = 128

interface Hold {
  /** Whether the request changes the tree, and so may have to wait for the store. */
  readonly isChange: boolean
  /** Whether the request may read the store even when its nodes are cached. */
  readonly mayBlock: boolean
  /** The load of the request's nodes. Undefined until the connection's current chunk of input has been processed. */
  load: Load | undefined
  /** The scans of the long child lists that the request needs. Undefined until `load` is done. */
  scans: ChildListScan[] | undefined
}

/** The nodes loaded for a request that has been dispatched. They are still pinned in the cache. */
interface UsedLoad {
  readonly connection: ClientConnection
  readonly load: Load
  /** How many ordered requests the connection had submitted by the end of the event-loop iteration that dispatched the request. */
  submittedCount?: number
}

export class ColdRequests {
  readonly #cold: ColdReads
  #preparesWrites = false
  #paths = new RequestPaths(false)
  readonly #scans: ChildListScans
  /** Oldest first. */
  readonly #holds = new Map<ClientConnection, Hold>()
  #used: UsedLoad[] = []
  // What #inspect has found out about the current request.
  #isCold = false
  #mayBlock = false

  constructor(cold: ColdReads) {
    this.#cold = cold
    this.#scans = new ChildListScans(cold)
  }

  /** @param preparesWrites whether this server reads the nodes that a write names */
  termStarted(preparesWrites: boolean): void {
    this.#preparesWrites = preparesWrites
    this.#paths = new RequestPaths(preparesWrites)
  }

  renewBudget(): void {
    this.#cold.renewBudget()
  }

  stop(): void {
    this.#cold.stop()
    this.#cold.storage.observeChildren(undefined)
  }

  /** @returns whether the caller must delay the request in this frame, and stop reading its connection */
  hold(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): boolean {
    const type = readInt32(bytes, start + 4)
    const isChange = changesTree(type)
    this.#isCold = this.#closesEphemerals(connection, type)
    this.#mayBlock = (isChange && this.#preparesWrites) || operationIn(bytes, start, end).scansStore
    this.#paths.visit(type, bytes, start + 8, end, this.#inspect)
    const mayBlock = this.#mayBlock
    if (!this.#isCold && !this.#waits(isChange, mayBlock)) return false
    this.#holds.set(connection, { isChange, mayBlock, load: undefined, scans: undefined })
    return true
  }

  /** Starts to load the nodes of the request that the connection has just had to delay. */
  inputEnded(connection: ClientConnection): void {
    const hold = this.#holds.get(connection)
    if (hold === undefined || hold.load !== undefined) return
    const request = connection.flow.parkedRequest!
    const paths = this.#closesEphemerals(connection, readInt32(request, 4))
      ? this.#cold.tree.znodes.ephemeralPaths(connection.sessionId)
      : []
    let readsData = false
    this.#visit(request, 0, request.length, (bytes, start, end, use) => {
      readsData ||= use === 'data'
      paths.push(bytes.subarray(start, end))
    })
    const countMax = paths.length + lookAheadPathsMax
    let framesLeft = lookAheadPathsMax
    connection.splitter.peek((frame, from, to) => {
      this.#visit(frame, from, to, (bytes, start, end, use) => {
        readsData ||= use === 'data'
        if (paths.length < countMax) paths.push(new Uint8Array(bytes.subarray(start, end)))
      })
      return --framesLeft > 0 && paths.length < countMax
    })
    hold.load = this.#cold.load(paths, this.#cold.requestTurnEnd, readsData)
  }

  isHeld(connection: ClientConnection): boolean {
    const hold = this.#holds.get(connection)
    if (hold === undefined) return false
    const { scans } = hold
    if (scans === undefined || scans.some(({ isComplete }) => !isComplete)) return true
    // Wait for the connection's earlier requests: a write among them could invalidate the cached child list before it is used.
    if (scans.length > 0 && connection.outstandingCount > 0) return true
    return this.#waits(hold.isChange, hold.mayBlock)
  }

  /** Ends the delay of the connection's waiting request, which the caller must dispatch next. */
  release(connection: ClientConnection): void {
    const hold = this.#holds.get(connection)
    if (hold === undefined) return
    for (const scan of hold.scans!) this.#scans.publish(scan)
    this.#remove(connection, hold)
    this.#used.push({ connection, load: hold.load! })
    this.#cold.requestTurnEnd()
  }

  forget(connection: ClientConnection): void {
    const hold = this.#holds.get(connection)
    if (hold === undefined) return
    this.#remove(connection, hold)
    hold.load?.release()
  }

  /** @returns the connections with a delayed request, which may be ready now */
  turnEnded(): Iterable<ClientConnection> {
    if (this.#used.length > 0) this.#used = this.#used.filter((used) => !releaseIfUnneeded(used))
    for (const [connection, hold] of this.#holds) {
      // A closed connection's socket can stay open for a long time, and its request would be rechecked in every iteration.
      if (connection.isClosed) this.forget(connection)
      else if (hold.load?.isDone === true)
        hold.scans ??= this.#joinScans(connection.flow.parkedRequest!)
    }
    this.#scans.advance()
    return this.#holds.keys()
  }

  readonly #inspect: PathVisitor = (bytes, start, end, use) => {
    const { storage } = this.#cold
    if (use === 'write') {
      this.#isCold ||= !this.#cold.isCachedForWrite(bytes, start, end)
      return
    }
    this.#mayBlock ||= use === 'scan'
    const node = storage.cachedNode(bytes, start, end)
    if (node === absent) {
      if (storage.isCached(bytes, start, end)) return
      this.#isCold = true
      this.#mayBlock ||= use === 'list'
    } else if (use === 'data') this.#isCold ||= !storage.dataIsCached(node)
    else if (use === 'list') {
      this.#mayBlock ||= !storage.childrenAreCached(node)
      this.#isCold ||= this.#scans.isNeeded(node)
    }
  }

  #waits(isChange: boolean, mayBlock: boolean): boolean {
    if (isChange && this.#preparesWrites && this.#cold.storage.isFull) return true
    return mayBlock && this.#cold.waitsForBudget()
  }

  #closesEphemerals({ sessionId }: ClientConnection, type: number): boolean {
    return (
      type === OpCode.closeSession &&
      this.#preparesWrites &&
      this.#cold.tree.znodes.ephemeralCountOf(sessionId) > 0
    )
  }

  #visit(frame: Uint8Array, start: number, end: number, visitor: PathVisitor): void {
    if (end - start >= 8)
      this.#paths.visit(readInt32(frame, start + 4), frame, start + 8, end, visitor)
  }

  #joinScans(request: Uint8Array): ChildListScan[] {
    const scans: ChildListScan[] = []
    this.#visit(request, 0, request.length, (bytes, start, end, use) => {
      const node = use === 'list' ? this.#cold.tree.znodes.find(bytes, start, end) : absent
      if (node !== absent && this.#scans.isNeeded(node)) scans.push(this.#scans.join(node))
    })
    return scans
  }

  #remove(connection: ClientConnection, hold: Hold): void {
    this.#holds.delete(connection)
    for (const scan of hold.scans ?? []) this.#scans.leave(scan)
  }
}

/** @returns whether the load was released */
function releaseIfUnneeded(used: UsedLoad): boolean {
  const { requests, isClosed } = used.connection
  used.submittedCount ??= requests.submittedCount
  if (!isClosed && requests.answeredCount < used.submittedCount) return false
  used.load.release()
  return true
}
