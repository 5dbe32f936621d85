/**
 * Stores outcomes in one ring of entries per session. A busy session reuses the place of its oldest entry, so its write allocates no
 * memory and touches no other session. Only a burst makes a ring larger than {@link ordinaryCapacity}, and the ring shrinks afterwards.
 *
 * Short bodies, such as a Stat or a path, are stored inline. A longer body has its own block.
 */
import { burstWritesMax, ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import { highHalf, lowHalf } from '@quorate/protocol/jute/bytes'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { ByteSlab } from '../store/byte-slab.ts'
import { viewSlackBytes } from '../store/view-slack.ts'
import { type OutcomeSessions, SessionField } from './outcome-sessions.ts'

export const entryBytes = 96
/** The encoded size of an entry without its body. */
export const outcomeHeadBytes = 40
const entryWords = entryBytes / 4
/** The spare entries take the writes that have burst xids by chance. */
export const ordinaryCapacity: number = ordinaryWritesMax + 8
/** The sizes of rings, in entries. A ring without spare entries is faster, because a write takes the very place that it frees. */
const capacities = [1, 4, 16, 64, ordinaryWritesMax, ordinaryCapacity, 1_024, burstWritesMax]

/** The 32-bit fields of an entry. Up to `seconds`, they are in the order of their encoding. */
export const EntryField = {
  cxid: 0,
  zxidHigh: 1,
  zxidLow: 2,
  err: 3,
  /** When it was applied, by the table's clock. */
  seconds: 4,
  /** −1 if the body was too long to keep. */
  bodyLength: 5,
  /** The inline body, or the ref of its block. */
  body: 6,
} as const
const inlineBytes = entryBytes - 4 * EntryField.body

export interface OutcomeEntry {
  readonly cxid: number
  readonly zxid: Zxid
  readonly err: number
  readonly seconds: number
}

export interface ByteSpan {
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
}

const isLittleEndian = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1

export class OutcomeRings {
  /** The sessions whose rings are larger than {@link ordinaryCapacity}. */
  readonly bursting: Set<number> = new Set()
  readonly #sessions: OutcomeSessions
  readonly #slab = new ByteSlab()
  #count = 0
  #bodyBytes = 0
  #viewed: Uint8Array = new Uint8Array(0)
  #view: DataView = new DataView(this.#viewed.buffer)

  constructor(sessions: OutcomeSessions) {
    this.#sessions = sessions
  }

  /** The number of entries of all sessions. */
  get count(): number {
    return this.#count
  }

  /** The total size of the stored bodies. */
  get bodyBytes(): number {
    return this.#bodyBytes
  }

  /** The memory used, including the unused capacity of rings. */
  get memoryBytes(): number {
    return this.#slab.usedBytes
  }

  /**
   * Adds an entry. If the session has the maximum number, its oldest entry is dropped.
   * @param source holds the entry at `from`, including the offset of its body in `bytes`
   */
  add(session: number, source: Int32Array, from: number, bytes: Uint8Array): void {
    const sessions = this.#sessions
    if (sessions.get(session, SessionField.count) === burstWritesMax) this.dropOldest(session)
    const index = sessions.get(session, SessionField.count)
    if (index === sessions.get(session, SessionField.capacity)) this.#resize(session, index + 1)
    sessions.set(session, SessionField.count, index + 1)
    this.#count++
    const words = this.#wordsOf(session)
    const at = this.#wordOf(session, index)
    for (let i = 0; i <= EntryField.bodyLength; i++) words[at + i] = source[from + i]!
    const length = source[from + EntryField.bodyLength]!
    if (length <= 0) return
    this.#bodyBytes += length
    const start = source[from + EntryField.body]!
    if (length > inlineBytes) words[at + EntryField.body] = this.#store(bytes, start, length)
    else this.#copyIn(session, at + EntryField.body, bytes, start, length)
  }

  /** The zxid of the session's newest dropped write, or 0 if there is none. */
  forgotten(session: number): Zxid {
    const sessions = this.#sessions
    return makeZxid(
      sessions.get(session, SessionField.forgottenHigh),
      sessions.get(session, SessionField.forgottenLow) >>> 0,
    )
  }

  forget(session: number, zxid: Zxid): void {
    this.#sessions.set(session, SessionField.forgottenHigh, highHalf(zxid))
    this.#sessions.set(session, SessionField.forgottenLow, lowHalf(zxid))
  }

  /** The session must have at least one entry. */
  dropOldest(session: number): void {
    const sessions = this.#sessions
    const words = this.#wordsOf(session)
    const at = this.#wordOf(session, 0)
    sessions.set(session, SessionField.forgottenHigh, words[at + EntryField.zxidHigh]!)
    sessions.set(session, SessionField.forgottenLow, words[at + EntryField.zxidLow]!)
    sessions.forgetCxid(session, words[at + EntryField.cxid]!)
    const length = words[at + EntryField.bodyLength]!
    if (length > 0) this.#bodyBytes -= length
    if (length > inlineBytes) this.#slab.free(words[at + EntryField.body]!, length)
    const capacity = sessions.get(session, SessionField.capacity)
    const first = sessions.get(session, SessionField.first) + 1
    sessions.set(session, SessionField.first, first === capacity ? 0 : first)
    sessions.set(session, SessionField.count, sessions.get(session, SessionField.count) - 1)
    this.#count--
  }

  /** Drops all but the session's newest `count` entries, and frees the memory that a burst took for them. */
  trim(session: number, count: number): void {
    const sessions = this.#sessions
    while (sessions.get(session, SessionField.count) > count) this.dropOldest(session)
    const capacity = sessions.get(session, SessionField.capacity)
    if (capacity <= ordinaryCapacity) return
    const needed = Math.max(ordinaryCapacity, sessions.get(session, SessionField.count))
    if (capacityFor(needed) < capacity) this.#resize(session, needed)
  }

  /** Drops all of the session's entries and frees its ring. */
  release(session: number): void {
    const sessions = this.#sessions
    this.trim(session, 0)
    const ringBytes = sessions.get(session, SessionField.capacity) * entryBytes
    this.#slab.free(sessions.get(session, SessionField.ring), ringBytes)
  }

  /** @param index 0 is the session's oldest entry */
  entry(session: number, index: number): OutcomeEntry {
    const words = this.#wordsOf(session)
    const at = this.#wordOf(session, index)
    return {
      cxid: words[at + EntryField.cxid]!,
      zxid: makeZxid(words[at + EntryField.zxidHigh]!, words[at + EntryField.zxidLow]! >>> 0),
      err: words[at + EntryField.err]!,
      seconds: words[at + EntryField.seconds]!,
    }
  }

  cxid(session: number, index: number): number {
    return this.#wordsOf(session)[this.#wordOf(session, index) + EntryField.cxid]!
  }

  /** The body, valid until the next change. Undefined if it was not kept. */
  body(session: number, index: number): ByteSpan | undefined {
    const words = this.#wordsOf(session)
    const at = this.#wordOf(session, index)
    const length = words[at + EntryField.bodyLength]!
    if (length < 0) return undefined
    if (length > inlineBytes) return this.#blockOf(words[at + EntryField.body]!, length)
    const start = 4 * (at + EntryField.body)
    return { bytes: this.#chunkOf(session), start, end: start + length }
  }

  /** Appends the session's entries, as `OutcomeImage.writeNext` describes them. They can be most of a snapshot, so it copies whole words. */
  write(writer: JuteWriter, session: number): void {
    const sessions = this.#sessions
    const count = sessions.get(session, SessionField.count)
    if (count === 0) return
    const words = this.#wordsOf(session)
    const idHigh = sessions.get(session, SessionField.idHigh)
    const idLow = sessions.get(session, SessionField.idLow)
    let beforeHigh = sessions.get(session, SessionField.forgottenHigh)
    let beforeLow = sessions.get(session, SessionField.forgottenLow)
    let viewed = writer.bytes
    let view = viewOf(viewed)
    for (let index = 0; index < count; index++) {
      const from = this.#wordOf(session, index)
      const length = words[from + EntryField.bodyLength]!
      const at = writer.reserve(outcomeHeadBytes + inlineBytes + viewSlackBytes)
      if (viewed !== writer.bytes) view = viewOf((viewed = writer.bytes))
      view.setInt32(at, idHigh)
      view.setInt32(at + 4, idLow)
      for (let i = 0; i <= EntryField.seconds; i++) view.setInt32(at + 8 + 4 * i, words[from + i]!)
      view.setInt32(at + 28, beforeHigh)
      view.setInt32(at + 32, beforeLow)
      view.setInt32(at + 36, length)
      beforeHigh = words[from + EntryField.zxidHigh]!
      beforeLow = words[from + EntryField.zxidLow]!
      writer.position = at + outcomeHeadBytes
      if (length > inlineBytes) {
        const { bytes, start, end } = this.body(session, index)!
        writer.writeBytes(bytes, start, end)
      } else if (length > 0) {
        for (let i = 0; 4 * i < length; i++)
          view.setInt32(
            at + outcomeHeadBytes + 4 * i,
            words[from + EntryField.body + i]!,
            isLittleEndian,
          )
        writer.position += length
      }
    }
  }

  /** The chunk that the session's ring is in. */
  #chunkOf(session: number): Uint8Array {
    return this.#slab.chunkOf(this.#sessions.get(session, SessionField.ring))
  }

  #wordsOf(session: number): Int32Array {
    return this.#slab.wordsOf(this.#sessions.get(session, SessionField.ring))
  }

  /** The entry's word offset in its ring's chunk. */
  #wordOf(session: number, index: number): number {
    const sessions = this.#sessions
    const capacity = sessions.get(session, SessionField.capacity)
    const place = sessions.get(session, SessionField.first) + index
    const inRing = place < capacity ? place : place - capacity
    const ring = sessions.get(session, SessionField.ring)
    return this.#slab.offsetOf(ring) / 4 + inRing * entryWords
  }

  /** Copies the session's entries to the start of the smallest ring that holds `needed` entries. */
  #resize(session: number, needed: number): void {
    const sessions = this.#sessions
    const slab = this.#slab
    const capacity = sessions.get(session, SessionField.capacity)
    const resized = capacityFor(needed)
    const before = sessions.get(session, SessionField.ring)
    const ring = slab.allocate(resized * entryBytes)
    if (capacity > 0) {
      const chunk = slab.chunkOf(before)
      const target = slab.chunkOf(ring)
      const start = slab.offsetOf(before)
      const middle = start + sessions.get(session, SessionField.first) * entryBytes
      const length = sessions.get(session, SessionField.count) * entryBytes
      const end = Math.min(middle + length, start + capacity * entryBytes)
      const to = slab.offsetOf(ring)
      target.set(chunk.subarray(middle, end), to)
      target.set(chunk.subarray(start, start + length - (end - middle)), to + end - middle)
      slab.free(before, capacity * entryBytes)
    }
    sessions.set(session, SessionField.ring, ring)
    sessions.set(session, SessionField.capacity, resized)
    sessions.set(session, SessionField.first, 0)
    if (resized > ordinaryCapacity) this.bursting.add(session)
    else this.bursting.delete(session)
  }

  #store(bytes: Uint8Array, start: number, length: number): number {
    const block = this.#slab.allocate(length)
    this.#slab.chunkOf(block).set(bytes.subarray(start, start + length), this.#slab.offsetOf(block))
    return block
  }

  #blockOf(block: number, length: number): ByteSpan {
    const start = this.#slab.offsetOf(block)
    return { bytes: this.#slab.chunkOf(block), start, end: start + length }
  }

  /** Copies four bytes at a time, which is faster than `set` for such short bodies. */
  #copyIn(session: number, to: number, source: Uint8Array, start: number, length: number): void {
    const words = this.#wordsOf(session)
    const view = this.#viewOf(source)
    let at = to
    let from = start
    for (const end = start + length - 3; from < end; from += 4)
      words[at++] = view.getInt32(from, isLittleEndian)
    const chunk = this.#chunkOf(session)
    for (let rest = 4 * at; from < start + length;) chunk[rest++] = source[from++]!
  }

  /** Caches the view, because consecutive writes come from the same buffer. */
  #viewOf(bytes: Uint8Array): DataView {
    if (bytes !== this.#viewed) {
      this.#viewed = bytes
      this.#view = viewOf(bytes)
    }
    return this.#view
  }
}

function capacityFor(count: number): number {
  return capacities.find((capacity) => capacity >= count)!
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
