/**
 * Keeps disk reads of the tree off the event loop, for one term or for the requests of a client service: it loads nodes ahead of their use, and limits the blocking
 * reads that remain. A lookup that misses the cache is still correct, so nothing here affects what a request returns.
 *
 * 1. A load that fails stops the server and never completes.
 * 2. No callback runs, and no node stays pinned, after {@link ColdReads.stop}.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { lastSlash } from '@quorate/protocol/client/path'
import { txnSession, txnType } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import type { Pin } from '@quorate/tree/stored/cache/prefetcher'
import type { TreeStorage } from '@quorate/tree/stored/cache/tree-storage'
import { Tree } from '@quorate/tree/tree'
import { Queue } from '../collections/queue.ts'
import { RequestPaths } from './request-paths.ts'

/** About 10 ms on an SSD. It is a count and not a time, because the clock does not advance during an event. */
export const blockingReadsPerTurnMax = 128
/** A long load reads this many paths at a time, so that it does not fill the store's queue. */
const pathsPerBatch = 256
/** The most bytes of large node data that one load prefetches and pins. The rest is read on demand; most requests never need it. */
const dataBytesPerLoad = 4 * 1_048_576

/** Nodes that are being loaded. They stay cached until the load is released. */
export interface Load {
  readonly isDone: boolean
  /** May be called before the load is done, and more than once. */
  release(): void
}

interface UnpreparedWrite {
  readonly request: { readonly type: number; readonly session: { readonly id: SessionId } }
  readonly body: Uint8Array
}

export interface ColdPorts {
  requestTurnEnd(): void
  failed(error: Error): void
}

export class ColdReads {
  readonly tree: Tree
  readonly storage: TreeStorage
  readonly #ports: ColdPorts
  readonly #loads = new Set<Load>()
  readonly #proposalPins = new Queue<Pin>()
  readonly #writePaths = new RequestPaths(true)
  #readsAtTurnStart: number
  #isStopped = false

  constructor(tree: Tree, storage: TreeStorage, ports: ColdPorts) {
    this.tree = tree
    this.storage = storage
    this.#ports = ports
    this.#readsAtTurnStart = storage.blockingReads
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Resets the allowance of blocking store reads at the end of an event-loop iteration. */
  renewBudget(): void {
    this.#readsAtTurnStart = this.storage.blockingReads
  }

  /** Whether this event-loop iteration has used its allowance of blocking reads. If so, also requests the end-of-iteration callback. */
  waitsForBudget(): boolean {
    if (this.storage.blockingReads - this.#readsAtTurnStart < blockingReadsPerTurnMax) return false
    this.requestTurnEnd()
    return true
  }

  readonly requestTurnEnd = (): void => this.#ports.requestTurnEnd()

  /** The paths that a transaction changes. They may be views of it. */
  pathsOf(txn: Uint8Array): Uint8Array[] {
    const listed = Tree.pathsOf(txn, 0, txn.length)
    const owner = this.#unlistedOwner(txn, listed.length)
    return owner === undefined ? listed : this.tree.znodes.ephemeralPaths(owner)
  }

  /** The session that the transaction ends, if it lists only some of that session's ephemerals. */
  #unlistedOwner(txn: Uint8Array, listedCount: number): SessionId | undefined {
    if (txnType(txn) !== OpCode.closeSession) return undefined
    const session = txnSession(txn)
    return this.tree.znodes.ephemeralCountOf(session) > listedCount ? session : undefined
  }

  /** Keeps the nodes that the leader has read to prepare a transaction cached, until the matching call of {@link delivered}. */
  proposed(txn: Uint8Array): void {
    if (this.#isStopped) return
    const listed = Tree.pathsOf(txn, 0, txn.length)
    this.#proposalPins.push(this.storage.pin(listed, this.#unlistedOwner(txn, listed.length)))
  }

  /** The oldest proposal has been applied. */
  delivered(): void {
    this.#proposalPins.shift()?.release()
  }

  /** Loads the nodes that a leader reads to prepare these writes, and then requests the end of an iteration. The bodies must not change. */
  loadForWrites(writes: Iterable<UnpreparedWrite>): Load {
    const paths: Uint8Array[] = []
    for (const { request, body } of writes) {
      if (request.type === OpCode.closeSession)
        for (const path of this.tree.znodes.ephemeralPaths(request.session.id)) paths.push(path)
      this.#writePaths.visit(request.type, body, 0, body.length, (bytes, start, end) => {
        paths.push(bytes.subarray(start, end))
      })
    }
    return this.load(paths, this.requestTurnEnd)
  }

  /** Whether a write to this path finds it and its parent in the cache. */
  isCachedForWrite(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.storage.cachedNode(bytes, start, end) !== absent) return true
    return (
      this.storage.isCached(bytes, start, end) &&
      this.storage.isCached(bytes, start, Math.max(start, lastSlash(bytes, start, end)))
    )
  }

  /**
   * @param paths must not change until the load is done or released
   * @param done may be called before this returns; it is not called after a release
   * @param includesData whether to read the nodes' long data too. Only getData needs it: a write replaces it without reading it.
   */
  load(paths: readonly Uint8Array[], done?: () => void, includesData = false): Load {
    const pins: Pin[] = []
    const load = {
      isDone: false,
      release: (): void => {
        this.#loads.delete(load)
        for (const pin of pins.splice(0)) pin.release()
      },
    }
    const allowance = { bytesLeft: includesData ? dataBytesPerLoad : 0 }
    let next = 0
    // A loop and not recursion: batches that are already cached complete during the call.
    const advance = (): void => {
      while (this.#loads.has(load) && next < paths.length) {
        let state = 'starting'
        const pin = this.storage.prefetch(
          paths.slice(next, (next += pathsPerBatch)),
          (error) => {
            if (error !== undefined) this.#fail(error)
            else if (state === 'waiting') advance()
            else state = 'done'
          },
          allowance,
        )
        pins.push(pin)
        if (state === 'done') continue
        state = 'waiting'
        return
      }
      if (!this.#loads.has(load)) return
      load.isDone = true
      done?.()
    }
    if (!this.#isStopped) this.#loads.add(load)
    advance()
    return load
  }

  stop(): void {
    this.#isStopped = true
    for (const load of this.#loads) load.release()
    while (this.#proposalPins.length > 0) this.delivered()
  }

  #fail(error: Error): void {
    // Reads in flight also fail when the store is closed after the server has stopped serving. That is not an error.
    if (this.#isStopped) return
    this.stop()
    this.#ports.failed(error)
  }
}
