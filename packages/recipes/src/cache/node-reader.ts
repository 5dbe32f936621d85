/**
 * Reads nodes for a cache: many per request, a few requests at a time, and repeatedly until a read covers the node's latest event.
 *
 * 1. A path stays in the table of wanted nodes from the event or listing that requests it until a read has covered it.
 * 2. A read covers an event if it saw the event's transaction or a later one. So an event that arrives while a read is in flight causes
 *    another read, unless the reply's mzxid shows that the first one covered it.
 * 3. Wanted nodes are kept in the order of their events, so every change older than the first one's event has been read.
 */
import { type ReadResult, type Stat, ZooKeeperError, type Zxid } from '@quorate/client/core'
import { isBatchTooLarge } from '@quorate/client/nodes/multi-read'
import { type AbortSource, abortSource } from '../foundation/abort-source.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { codeOf, hasEnded, isTransient, pause } from '../foundation/outcome.ts'

/** Receives the results of the reads. */
export interface ReaderListener {
  /** @param listed whether the node was found by a listing, and has to be listed itself */
  found(
    path: string,
    read: { readonly bytes: Uint8Array | null; readonly stat: Stat },
    listed: boolean,
  ): void
  missing(path: string): void
  /** The client may not read the node, or the reply is too large. */
  unreadable(path: string, error: ZooKeeperError): void
  /** Children were found below `path`. */
  children(path: string, names: readonly string[]): void
  /** All listings have finished: every node requested by {@link NodeReader.list} has been read. */
  listed(): void
  /** Some answers have been handled. */
  progressed(): void
  failed(error: unknown): void
}

interface Wanted {
  readonly path: string
  /** The position of this read among all requested reads; see {@link NodeReader.wantedCount}. */
  readonly ordinal: number
  /** Found by a listing: its children are to be listed, too. */
  readonly isListed: boolean
  /** The zxid of the node's first event that no read reflects yet. Undefined for a listed node, or if the server reports no zxids. */
  readonly eventZxid: Zxid | undefined
  isUnderWay: boolean
  /** The watch event whose change the read in flight must reflect. Otherwise the node is read again. */
  atLeast: { readonly zxid: Zxid; readonly isDeletion: boolean } | undefined
}

/** The client may not list the node, or the list is too large for the client or the server. */
const unlistableCodes: ReadonlySet<string> = new Set(['NoAuth', 'ReplyTooLarge', 'SystemError'])
/** Below the default `multiRead.maxOps` of 1,000. */
const pathsPerRead = 256
/** In UTF-16 code units. Each encodes to at most three bytes, and a request may have at most 1 MiB. */
const pathLengthPerRead = 128 * 1024
const readsAtOnce = 8
const retryAfterMs = 200

export class NodeReader {
  readonly #zk: BytesClient
  readonly #listener: ReaderListener
  #wantedByPath = new Map<string, Wanted>()
  /** Entries that have been superseded are skipped when they are dequeued. */
  #queue = new WantedQueue()
  #listings: string[] = []
  /** The number of reads and listings in flight. */
  #requestCount = 0
  /** The number of node reads and child lists that the current listing still waits for. */
  #listingCount = 0
  #isListing = false
  /** Incremented by `restart`. Replies to requests from before a restart are ignored. */
  #round = 0
  #wantedCount = 0
  #isEnded = false
  /** Aborts the pending reads, so that a closing client does not wait for them. */
  readonly #closing: AbortSource = abortSource()

  constructor(zk: BytesClient, listener: ReaderListener) {
    this.#zk = zk
    this.#listener = listener
  }

  get isIdle(): boolean {
    return this.#wantedByPath.size === 0 && this.#listingCount === 0
  }

  /** Every change before this zxid has been read; undefined if that is unknown. Valid only while no listing is in progress. */
  get readBelow(): Zxid | undefined {
    for (const { eventZxid } of this.#wantedByPath.values()) return eventZxid
    return undefined
  }

  /** How many reads have been asked for so far. */
  get wantedCount(): number {
    return this.#wantedCount
  }

  /** Whether one of the first `count` reads is unfinished and has no event zxid, so that {@link readBelow} does not reflect it. */
  isReadingWithoutZxid(count: number): boolean {
    for (const { ordinal, eventZxid } of this.#wantedByPath.values())
      return ordinal <= count && eventZxid === undefined
    return false
  }

  /** Discards all pending reads. */
  restart(): void {
    this.#round++
    this.#wantedByPath = new Map()
    this.#queue = new WantedQueue()
    this.#listings = []
    this.#requestCount = 0
    this.#listingCount = 0
    this.#isListing = false
  }

  end(): void {
    this.restart()
    this.#isEnded = true
    this.#closing.abort()
  }

  /** Reads the node and, if it has any, lists its children. */
  list(path: string): void {
    if (this.#wantedByPath.get(path)?.isListed === true) return
    this.#listingCount++
    this.#isListing = true
    this.#want(path, undefined, true)
  }

  /** Lists the children of a node that has been read. */
  listChildren(path: string): void {
    this.#listingCount++
    this.#listings.push(path)
    this.#pump()
  }

  /** Records a watch event for the node, with its zxid if the server reported one. */
  changed(path: string, zxid: Zxid | undefined, isDeletion: boolean): void {
    const wanted = this.#wantedByPath.get(path)
    if (wanted?.isUnderWay) wanted.atLeast = { zxid: zxid ?? Infinity, isDeletion }
    else if (wanted === undefined && !isDeletion) this.#want(path, zxid, false)
  }

  #want(path: string, eventZxid: Zxid | undefined, isListed: boolean): void {
    const ordinal = this.#wantedByPath.get(path)?.ordinal ?? ++this.#wantedCount
    const wanted = { path, ordinal, eventZxid, isListed, isUnderWay: false, atLeast: undefined }
    this.#wantedByPath.set(path, wanted)
    this.#queue.push(wanted)
    this.#pump()
  }

  #pump(): void {
    while (this.#requestCount < readsAtOnce && !this.#isEnded) {
      const listing = this.#listings.pop()
      if (listing !== undefined) {
        void this.#readChildren(listing)
        continue
      }
      const batch = this.#nextBatch()
      if (batch.length === 0) return
      void this.#read(batch)
    }
  }

  #nextBatch(): readonly Wanted[] {
    const batch: Wanted[] = []
    let length = 0
    while (batch.length < pathsPerRead && length < pathLengthPerRead) {
      const wanted = this.#queue.shift()
      if (wanted === undefined) break
      if (this.#wantedByPath.get(wanted.path) !== wanted) continue
      batch.push(wanted)
      length += wanted.path.length
    }
    return batch
  }

  async #read(batch: readonly Wanted[]): Promise<void> {
    const round = this.#round
    for (const wanted of batch) wanted.isUnderWay = true
    this.#requestCount++
    try {
      const results = await this.#zk.multiRead(
        batch.map(({ path }) => ({ get: path })),
        { signal: this.#closing.signal },
      )
      if (round !== this.#round) return
      for (const [i, wanted] of batch.entries()) this.#answered(wanted, results[i]!)
    } catch (error) {
      if (round !== this.#round) return
      if (!isBatchTooLarge(error)) await this.#failed(error, () => this.#again(batch))
      else if (batch.length === 1)
        this.#settle(batch[0]!, (path) => this.#listener.unreadable(path, error))
      else {
        const half = batch.length >> 1
        void this.#read(batch.slice(0, half))
        void this.#read(batch.slice(half))
      }
    }
    this.#done(round)
  }

  #answered(wanted: Wanted, result: ReadResult<'bytes', { readonly get: string }>): void {
    if (this.#wantedByPath.get(wanted.path) !== wanted) return
    const { atLeast } = wanted
    if (result.error === undefined) {
      if (atLeast !== undefined && result.stat.mzxid < atLeast.zxid) this.#again([wanted])
      else
        this.#settle(wanted, (path) =>
          this.#listener.found(path, { bytes: result.value, stat: result.stat }, wanted.isListed),
        )
    } else if (result.error.code === 'NoNode') {
      if (atLeast !== undefined && !atLeast.isDeletion) this.#again([wanted])
      else this.#settle(wanted, (path) => this.#listener.missing(path))
    } else {
      const { error } = result
      this.#settle(wanted, (path) => this.#listener.unreadable(path, error))
    }
  }

  #settle(wanted: Wanted, tell: (path: string) => void): void {
    this.#wantedByPath.delete(wanted.path)
    tell(wanted.path)
    if (wanted.isListed) this.#listingCount--
  }

  #again(batch: readonly Wanted[]): void {
    for (const wanted of batch) {
      if (this.#wantedByPath.get(wanted.path) !== wanted) continue
      wanted.isUnderWay = false
      wanted.atLeast = undefined
      this.#queue.push(wanted)
    }
  }

  async #readChildren(path: string): Promise<void> {
    const round = this.#round
    this.#requestCount++
    try {
      const names = await this.#zk.children(path, { signal: this.#closing.signal })
      if (round !== this.#round) return
      this.#listener.children(path, names)
      this.#listingCount--
    } catch (error) {
      if (round !== this.#round) return
      if (error instanceof ZooKeeperError && error.code === 'NoNode') this.#listingCount--
      else if (error instanceof ZooKeeperError && unlistableCodes.has(error.code)) {
        this.#listingCount--
        this.#listener.unreadable(path, error)
        // If a grant is missing rather than an ACL entry, this read is refused as a whole.
        if (error.code === 'NoAuth') this.changed(path, undefined, false)
      } else await this.#failed(error, () => this.#listings.push(path))
    }
    this.#done(round)
  }

  /** Retries after a short pause if the error is transient, and reports the failure otherwise. */
  async #failed(error: unknown, retry: () => void): Promise<void> {
    const round = this.#round
    // The client is closing. The watch ends once its other calls have finished, and that ends this reader.
    if (error instanceof ZooKeeperError && error.code === 'Closed') return
    // A lost session may be renewed. If it is not, the watch ends, and that ends this reader.
    if (!isTransient(error) && codeOf(error) !== 'SessionExpired') {
      this.#listener.failed(error)
      return
    }
    if (hasEnded(this.#zk)) return
    await pause(this.#zk, retryAfterMs, this.#closing.signal)
    if (round === this.#round) retry()
  }

  #done(round: number): void {
    if (round !== this.#round || this.#isEnded) return
    this.#requestCount--
    if (this.#listingCount === 0 && this.#isListing) {
      this.#isListing = false
      this.#listener.listed()
    }
    this.#listener.progressed()
    this.#pump()
  }
}

/** A FIFO queue whose `shift` does not move the remaining items. */
class WantedQueue {
  #items: (Wanted | undefined)[] = []
  #head = 0

  push(wanted: Wanted): void {
    this.#items.push(wanted)
  }

  shift(): Wanted | undefined {
    const wanted = this.#items[this.#head]
    if (wanted === undefined) {
      this.#items = []
      this.#head = 0
      return undefined
    }
    this.#items[this.#head++] = undefined
    return wanted
  }
}
