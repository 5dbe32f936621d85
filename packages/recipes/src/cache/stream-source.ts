/**
 * Keeps a cache current with the server's change stream: one listing, and then the changes. The stream resumes after a connection loss,
 * so nothing is read again.
 *
 * 1. Whole transactions are applied in one step, so the copy is always exact once the listing has ended.
 * 2. A cursor that the server rejects, or a value that it has forgotten, causes a new listing.
 * 3. A watch takes over if the server has no stream, or if the stream lags. A watch skips versions, so it keeps up with any write rate.
 * 4. Waiting callers continue in a later turn than the readers of the changes, so what those derive from the copy is complete too.
 */
import type { ChangeStream, StreamedChange, Zxid } from '@quorate/client/core'
import { abortSource } from '../foundation/abort-source.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { Limit } from '../foundation/limit.ts'
import { codeOf } from '../foundation/outcome.ts'
import type { LocalCopy } from './local-copy.ts'
import { coversChildren, type Source, type SourceOwner } from './source.ts'

type Change = StreamedChange<Uint8Array | null>

/** A busy stream is asked to catch up after this many batches, to find out whether it lags. */
const batchesPerCheck = 16
/** A stream lags if it has not caught up after this many ticks, and one more for each `nodesPerTick` that a watch would have to read. */
const lagTicksMin = 8
const nodesPerTick = 10_000
const tickMs = 250

/** Whether the stream is worth trying. A program's own wrapper of the client may lack it. */
export function mayStream(zk: Partial<Pick<BytesClient, 'changes' | 'offersChanges'>>): boolean {
  return zk.changes !== undefined && zk.offersChanges === true
}

export class StreamSource implements Source {
  readonly #owner: SourceOwner
  readonly #copy: LocalCopy<unknown>
  readonly #stream: ChangeStream<Uint8Array | null>
  readonly #stopListening: () => void
  readonly #closing = abortSource()
  #batchCount = 0
  /** The number of requests to catch up that are unanswered. */
  #askingCount = 0
  /** The ticks since the stream last caught up or continued its listing. */
  #lagTicks = 0
  #isTicking = false

  constructor(owner: SourceOwner) {
    const { zk, path, scope } = owner
    this.#owner = owner
    this.#copy = owner.copy
    this.#copy.beginLoad()
    const options = { recursive: scope === 'tree', children: scope === 'children', initial: true }
    this.#stream = zk.changes(path, options)
    this.#stopListening = zk.on('state', ({ state }) => {
      if (state !== 'connected' || this.#isClosed) return
      if (mayStream(zk)) this.#ask()
      else owner.replace('watch')
    })
    void this.#follow()
  }

  catchUp(): () => boolean {
    // The zxids of a partitioned ensemble prove nothing. Nor do those of a new connection, which may have another history.
    const isComparable = this.#stream.zxid !== undefined && this.#askingCount === 0
    let isCaughtUp = false
    const answered = (): void => void (isCaughtUp = true)
    if (isComparable && !this.#copy.isLoading && this.#copy.zxid >= this.#owner.zk.lastZxid)
      this.#wakeSoon(answered)
    else this.#ask(answered)
    return () => isCaughtUp
  }

  async close(): Promise<void> {
    this.#closing.abort()
    this.#stopListening()
    await this.#stream.return()
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  async #follow(): Promise<void> {
    try {
      while (!this.#isClosed) {
        const batch = await this.#stream.nextBatch()
        if (this.#isClosed) return
        if (batch === undefined) this.#owner.ended(undefined)
        else this.#applyBatch(batch)
      }
    } catch (error) {
      if (!this.#isClosed) this.#failed(error)
    }
  }

  #failed(error: unknown): void {
    switch (codeOf(error)) {
      case 'SessionExpired':
      case 'ConnectionLoss':
      case 'AuthFailed':
        return this.#owner.ended(error)
      case 'CursorExpired':
      case 'CursorForeign':
      case 'CursorInvalid':
        // If even the listing outlasts the retained changes, another one would too.
        return this.#owner.replace(this.#copy.isLoading ? 'watch' : 'stream')
      default:
        // The watch fails too unless the problem is the stream's own.
        return this.#owner.replace('watch')
    }
  }

  #applyBatch(batch: readonly Change[]): void {
    const copy = this.#copy
    // Only a node's last change counts. The failure detector would take a backlog of heartbeats for very short intervals.
    const lastByPath = new Map<string, Change>()
    let endsListing = false
    for (const change of batch)
      if (change.type === 'ready') endsListing = true
      else lastByPath.set(change.path, change)
    if (batch.some((it) => it.isForgotten && lastByPath.get(it.path) === it))
      return this.#owner.replace('stream')
    for (const change of batch) {
      // A later change may open a node whose children the listing has left out.
      const isUnlisted = change.type === 'existing' && change.error !== undefined
      if (isUnlisted || lastByPath.get(change.path) === change) this.#apply(change)
      if (this.#isClosed) return
    }
    if (endsListing) copy.endLoad()
    const { zxid } = this.#stream
    // On a partitioned ensemble, only a request to catch up gives the copy a zxid.
    const lacksZxid = endsListing && zxid === undefined
    if (!copy.isLoading && (copy.isReady || zxid !== undefined)) this.#reached(zxid ?? 0)
    if (++this.#batchCount % batchesPerCheck === 0 || lacksZxid) this.#ask()
  }

  #apply({ type, path, value, stat, error }: Change): void {
    const copy = this.#copy
    if (type === 'existing') this.#lagTicks = 0
    if (type === 'deleted') copy.remove(path)
    else if (error !== undefined) copy.putUnreadable(path, error)
    else if (stat !== undefined) {
      // The listing left out the children of a node that the client could not read.
      const hidChildren = stat.numChildren > 0 && type !== 'existing' && copy.isUnreadable(path)
      if (hidChildren && coversChildren(this.#owner, path)) this.#owner.replace('stream')
      else copy.put(path, value ?? null, stat)
    }
  }

  /** The copy's zxid goes back only if the client's has, because it now uses an ensemble with another history. */
  #reached(zxid: Zxid, answered?: () => void): void {
    const before = this.#copy.zxid > this.#owner.zk.lastZxid ? 0 : this.#copy.zxid
    this.#copy.reached(Math.max(before, zxid), true)
    this.#wakeSoon(answered)
  }

  /** See invariant 4. */
  #wakeSoon(answered?: () => void): void {
    this.#owner.zk.world.clock.afterTurn(() => {
      answered?.()
      if (!this.#isClosed) this.#owner.progressed()
    })
  }

  /** Has the stream catch up with the connected server. If the stream fails instead, `#follow` handles the error. */
  #ask(answered?: () => void): void {
    // The stream's own zxid cannot be used afterwards, because it may belong to a batch that has yet to be applied.
    const seen = this.#owner.zk.lastZxid
    const caughtUp = (): void => {
      this.#askingCount--
      this.#lagTicks = 0
      if (!this.#isClosed) this.#reached(seen, answered)
    }
    this.#askingCount++
    this.#stream.caughtUp().then(caughtUp, () => {})
    if (!this.#isTicking) this.#tick().catch(() => {})
  }

  /** Each tick needs a reply from the server, so that an outage, an election or a pause of this process does not count as lag. */
  async #tick(): Promise<void> {
    const { zk, path } = this.#owner
    const { signal } = this.#closing
    using limit = new Limit(zk.world.clock, { signal }, { op: 'readChanges', path })
    this.#isTicking = true
    for (;;) {
      await limit.pause(tickMs)
      if (this.#askingCount === 0) break
      const isAnswered = await zk.exists(path, limit.call).then(
        () => true,
        (error) => codeOf(error) === 'NoAuth',
      )
      limit.check()
      if (!isAnswered || this.#askingCount === 0) continue
      if (++this.#lagTicks > lagTicksMin + this.#copy.table.size / nodesPerTick)
        return this.#owner.replace('watch')
    }
    this.#isTicking = false
  }
}
