/**
 * Implements `ChangeStream`: turns the pages of a {@link PageReader} into batches of whole transactions in a {@link ChangeBuffer}, and
 * ends the stream with its view, its session or its signal.
 */
import { ChangePageFlag, ChangeScope } from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import * as optionsOf from '../arguments/call-options.ts'
import type { Caller } from '../calls/caller.ts'
import { type Abortable, abortWith } from '../calls/calls-by-signal.ts'
import type { ClientCodec, CodecOption, PathCodecs } from '../codecs/codecs-by-path.ts'
import type { Follower } from '../session/shared-session.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import { ChangeBuffer, rejectAll, type Waiter } from './change-buffer.ts'
import type { ChangeStreamOptions } from './change-stream.ts'
import { parseCursor } from './cursor-text.ts'
import { type DecodedPage, type Item, markAt, PageDecoder } from './page-decoder.ts'
import { PageReader } from './page-reader.ts'

/** The client or chroot view that a stream belongs to. */
export interface StreamView {
  readonly caller: Caller
  readonly codecs: PathCodecs
  /** The streams that have not ended. */
  readonly streams: Set<OpenStream>
}

type Options = ChangeStreamOptions & CodecOption<ClientCodec>

/** Most changes are followed by an empty page, which is not worth a `progress` item. */
const progressAfterMs = 1000

export class OpenStream implements Follower, Abortable {
  readonly #view: StreamView
  readonly #path: string
  readonly #reportsProgress: boolean
  readonly #buffer: ChangeBuffer
  #reader: PageReader | undefined
  #stopListening: (() => void) | undefined
  /** The changes of a transaction that continues in the next page. */
  #partial: Item[] = []
  #lastItemAtMs = -Infinity
  /** The callers of `opened`, or undefined once the stream has opened. */
  #opening: Waiter[] | undefined = []
  /** The callers of `caughtUp` for which no request has been sent yet, and those for which one has. */
  readonly #unasked: Waiter[] = []
  readonly #asked: Waiter[] = []
  #end: { readonly error: ZooKeeperError | undefined } | undefined

  constructor(view: StreamView, path: string, options: Options) {
    this.#view = view
    this.#path = path
    this.#reportsProgress = options.progress === true
    this.#buffer = new ChangeBuffer(options.from, () => this.#reader?.advance())
    try {
      optionsOf.changes.check(options, 'changes', view.caller.shared.world)
      this.#start(options)
    } catch (error) {
      this.finish(error as ZooKeeperError)
    }
  }

  get cursor(): string | undefined {
    return this.#buffer.position.at.cursor
  }

  get zxid(): Zxid | undefined {
    return this.#buffer.position.zxid
  }

  next(): Promise<IteratorResult<Item, undefined>> {
    return this.#buffer.next()
  }

  nextBatch(): Promise<readonly Item[] | undefined> {
    return this.#buffer.nextBatch()
  }

  opened(): Promise<void> {
    return this.#opening === undefined ? Promise.resolve() : this.#waitIn(this.#opening)
  }

  caughtUp(): Promise<void> {
    const caughtUp = this.#waitIn(this.#unasked)
    this.#reader?.advance()
    return caughtUp
  }

  return(): Promise<IteratorResult<Item, undefined>> {
    this.#buffer.discard()
    this.finish()
    return Promise.resolve({ done: true, value: undefined })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return()
  }

  [Symbol.dispose](): void {
    void this.return()
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** A stream has no gaps. */
  pushGap(): void {}

  abort(cause: unknown): void {
    const error = new ZooKeeperError('Aborted', { op: 'readChanges', path: this.#path, cause })
    this.#buffer.discard(error)
    this.finish(error)
  }

  finish(error?: ZooKeeperError): void {
    if (this.#end !== undefined) return
    this.#end = { error }
    this.#reader?.end()
    this.#stopListening?.()
    this.#view.streams.delete(this)
    this.#view.caller.shared.followers.delete(this)
    this.#partial = []
    this.#buffer.finish(error)
    rejectAll([...(this.#opening ?? []), ...this.#unasked, ...this.#asked], error)
  }

  #start({ recursive, children, from, initial = false, codec, signal }: Options): void {
    const { caller, codecs, streams } = this.#view
    const { shared, chroot } = caller
    const path = this.#path
    const target = {
      node: chroot.resolve(path),
      scope: ChangeScope[recursive ? 'subtree' : children ? 'children' : 'node'],
      lists: initial,
      from: parseCursor(from, { option: 'from', path }),
    }
    codecs.check(codec)
    if (caller.isClosing || shared.session.state === 'closed') throw new ZooKeeperError('Closed')
    if (signal?.aborted) return this.abort(signal.reason)
    if (signal !== undefined) this.#stopListening = abortWith(signal, this)
    streams.add(this)
    shared.followers.add(this)
    const decoder = new PageDecoder(chroot, (at, bytes) => codecs.decode(at, bytes, codec))
    this.#reader = new PageReader(shared, target, decoder, {
      isFull: () => this.#buffer.isFull,
      wantsRequest: () => this.#unasked.length > 0,
      requested: () => {
        while (this.#unasked.length > 0) this.#asked.push(this.#unasked.pop()!)
      },
      received: (page, cursor) => this.#received(page, cursor),
      failed: (error) => this.finish(error),
    })
    this.#reader.advance()
  }

  #waitIn(waiters: Waiter[]): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#end === undefined) waiters.push({ resolve, reject })
      else rejectAll([{ resolve, reject }], this.#end.error)
    })
  }

  #received(page: DecodedPage, cursor: Uint8Array): void {
    const { session, world } = this.#view.caller.shared
    for (const waiter of this.#opening ?? []) waiter.resolve()
    this.#opening = undefined
    const zxid = page.zxid >= 0 && session.lacks(Capability.partitioned) ? page.zxid : undefined
    // The header of a pushed page has no zxid. Without this, a read after a reconnection could return an older state than the stream.
    if (zxid !== undefined) session.seen.reached(zxid)
    const items = this.#wholeTransactions(page)
    const isWhole = this.#partial.length === 0
    const at = isWhole ? markAt('progress', this.#path, page.zxid, cursor) : items.at(-1)
    if (at === undefined) return
    if ((page.flags & ChangePageFlag.endsListing) !== 0)
      items.push(markAt('ready', this.#path, page.zxid, cursor))
    if (this.#reportsProgress) {
      const nowMs = world.clock.nowMs()
      if (items.length === 0 && nowMs - this.#lastItemAtMs >= progressAfterMs) items.push(at)
      if (items.length > 0) this.#lastItemAtMs = nowMs
    }
    const waiters = (page.flags & ChangePageFlag.caughtUp) === 0 ? [] : this.#asked.splice(0)
    this.#buffer.push({ items, end: { at, zxid }, waiters })
  }

  /** Returns the changes whose transactions are complete with this page, and keeps the rest. */
  #wholeTransactions({ items, flags, zxid }: DecodedPage): Item[] {
    const held = this.#partial.at(-1)
    let all = items
    if (held !== undefined) {
      // The rest of the transaction may have become unreadable, and then no change carries the flag.
      held.endsTransaction =
        items[0] === undefined
          ? zxid >= held.zxid || (flags & ChangePageFlag.caughtUp) !== 0
          : items[0].zxid !== held.zxid || items[0].type === 'existing'
      all = this.#partial.concat(items)
    }
    this.#partial = all.splice(all.findLastIndex((item) => item.endsTransaction) + 1)
    return all
  }
}
