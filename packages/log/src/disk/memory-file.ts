/**
 * One file of a MemoryDisk: its cached contents, its durable contents, and the changes between the two.
 *
 * 1. A sector reaches the disk as the cache held it after one of the writes, including the data of earlier writes. Rewriting data that is
 *    already cached can therefore complete a sector, but never leaves a partial one.
 * 2. Only the last write can leave a partial sector, at the end of a prefix. After each earlier write the sector was complete in the cache,
 *    and later data cannot reach the disk without that earlier data.
 */
import { ByteArena } from '@quorate/protocol/jute/byte-arena'
import { CodedError } from '@quorate/protocol/platform/coded-error'
import { sectorBytes } from '../txn-log/log-format.ts'

/** A failure as the platform reports it; `code` is ENOENT, ENOSPC, EIO or EBADF. */
export class DiskError extends CodedError<string> {
  override readonly name = 'DiskError'
  constructor(code: string, message: string) {
    super(code, `${code}: ${message}`)
  }
}

/** A write, or a truncation when `bytes` is undefined (to `position`). */
export interface FileChange {
  readonly bytes: Uint8Array | undefined
  readonly position: number
  isComplete: boolean
  /** The cached contents of the sectors that the write touches, up to the end of the file, just before the write was applied. */
  sectorsBefore: Uint8Array
}

interface Tearing {
  readonly change: FileChange
  /** Whether a prefix may end within a sector. */
  readonly isTornInSector: boolean
  readonly random: () => number
}

const nothing: Uint8Array = new Uint8Array(0)
const arena = new ByteArena()

/** Contents that grow at their end without a copy each time. */
class Contents {
  /** All bytes after `size` are zero. */
  #buffer: Uint8Array
  #size: number
  #view: Uint8Array

  constructor(bytes: Uint8Array) {
    this.#buffer = bytes.slice()
    this.#size = bytes.length
    this.#view = this.#buffer
  }

  get size(): number {
    return this.#size
  }

  /** A view, valid until the next change of size. */
  get bytes(): Uint8Array {
    if (this.#view.length !== this.#size) this.#view = this.#buffer.subarray(0, this.#size)
    return this.#view
  }

  resize(size: number): void {
    if (size < this.#size) this.#buffer.fill(0, size, this.#size)
    else if (size > this.#buffer.length) {
      const larger = new Uint8Array(Math.max(2 * this.#buffer.length, size))
      larger.set(this.#buffer)
      this.#buffer = larger
      this.#view = larger
    }
    this.#size = size
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length
    if (end > this.#size) this.resize(end)
    this.#buffer.set(bytes, position)
  }

  apply({ bytes, position }: FileChange): void {
    if (bytes === undefined) this.resize(position)
    else this.write(bytes, position)
  }
}

/** Contents that apply changes lazily, on the first read, because most contents are written and never read. */
class UnreadContents {
  readonly #contents: Contents
  /** The file size including the unapplied changes. Valid only while there are some. */
  #unreadSize = 0
  #unapplied: FileChange[] = []
  #unappliedBytes = 0

  constructor(bytes: Uint8Array) {
    this.#contents = new Contents(bytes)
  }

  get size(): number {
    return this.#unapplied.length === 0 ? this.#contents.size : this.#unreadSize
  }

  /** Applies all pending changes and returns the contents. */
  read(): Contents {
    if (this.#unapplied.length === 0) return this.#contents
    for (const change of this.#unapplied) this.#contents.apply(change)
    this.#unapplied = []
    this.#unappliedBytes = 0
    return this.#contents
  }

  /** What is in `[start, end)`: a view, valid until the next change. */
  view(start: number, end: number): Uint8Array {
    return this.#viewInOneChange(start, end) ?? this.read().bytes.subarray(start, end)
  }

  /** Like `view`, but later changes do not affect the result. */
  slice(start: number, end: number): Uint8Array {
    return this.#viewInOneChange(start, end) ?? arena.copy(this.read().bytes, start, end)
  }

  /** Fast path: usually one unapplied change contains the whole range, so nothing needs to be applied. */
  #viewInOneChange(start: number, end: number): Uint8Array | undefined {
    if (start >= end) return nothing
    for (let at = this.#unapplied.length - 1; at >= 0; at--) {
      const { bytes, position } = this.#unapplied[at]!
      if (bytes === undefined) return undefined
      const changeEnd = position + bytes.length
      if (position <= start && end <= changeEnd)
        return bytes.subarray(start - position, end - position)
      if (start < changeEnd && position < end) return undefined
    }
    return undefined
  }

  apply(change: FileChange): void {
    const { bytes, position } = change
    const size = bytes === undefined ? position : Math.max(this.size, position + bytes.length)
    this.#unreadSize = size
    this.#unapplied.push(change)
    this.#unappliedBytes += bytes?.length ?? 0
    // Bound the pending changes to a small multiple of the file size.
    if (this.#unappliedBytes > 2 * size + unappliedBytesMin) this.read()
  }
}

const unappliedBytesMin = 65_536

export class MemoryFile {
  #cached: UnreadContents
  readonly #durable: UnreadContents
  #changes: FileChange[] = []

  constructor(bytes: Uint8Array) {
    this.#cached = new UnreadContents(bytes)
    this.#durable = new UnreadContents(bytes)
  }

  get size(): number {
    return this.#cached.size
  }

  /** What a reader sees of `[start, end)`: a view, valid until the next change. */
  view(start: number, end: number): Uint8Array {
    return this.#cached.view(start, end)
  }

  /** The whole file, as a reader sees it. */
  get bytes(): Uint8Array {
    return this.#cached.read().bytes
  }

  /** Registers an in-flight write, with a copy of `bytes`. */
  startWrite(bytes: Uint8Array, position: number): FileChange {
    const copy = arena.copy(bytes)
    const change = { bytes: copy, position, isComplete: false, sectorsBefore: nothing }
    this.#changes.push(change)
    return change
  }

  /** Bytes by which the write makes the file longer. */
  growthOf(change: FileChange): number {
    return Math.max(0, change.position + (change.bytes?.length ?? 0) - this.size)
  }

  completeWrite(change: FileChange): void {
    change.isComplete = true
    const { bytes, position } = change
    if (bytes !== undefined) {
      const end = sectorEnd(position + bytes.length)
      const sectors = Math.min(this.size, end)
      const start = Math.min(sectors, sectorStart(position))
      change.sectorsBefore = this.#cached.slice(start, sectors)
    }
    this.#cached.apply(change)
  }

  /** Discards the changes, so that they never become durable. */
  drop(changes: readonly FileChange[]): void {
    const dropped = new Set(changes)
    this.#changes = this.#changes.filter((change) => !dropped.has(change))
  }

  truncate(size: number): void {
    const change = { bytes: undefined, position: size, isComplete: true, sectorsBefore: nothing }
    this.#changes.push(change)
    this.#cached.apply(change)
  }

  /** The changes that a sync which begins now makes durable. */
  completedChanges(): readonly FileChange[] {
    return this.#changes.filter((change) => change.isComplete)
  }

  makeDurable(changes: readonly FileChange[]): void {
    for (const change of changes) this.#durable.apply(change)
    this.drop(changes)
  }

  flip(offset: number, mask: number): void {
    const durable = this.#durable.read().bytes
    this.bytes[offset]! ^= mask
    if (offset < durable.length) durable[offset]! ^= mask
  }

  /** Randomly completes or drops each in-flight write. */
  kill(random: () => number): void {
    for (const change of this.#changes.filter((one) => !one.isComplete)) {
      if (random() < 0.5) this.completeWrite(change)
      else this.drop([change])
    }
  }

  /** @param random if it always returns 1, only durable data survives */
  crash(random: () => number): void {
    const last = this.#changes.at(-1)
    const durable = this.#durable.read()
    for (const change of this.#changes) {
      // An in-flight write may also reach the disk.
      if (!change.isComplete) this.completeWrite(change)
      const isTornInSector = change === last
      survive(durable, { change, isTornInSector, random })
    }
    this.#changes = []
    this.#cached = new UnreadContents(durable.bytes)
  }
}

/** Randomly applies part of a change to the durable contents: nothing, all of it, a prefix, or some of its sectors. */
function survive(durable: Contents, tearing: Tearing): void {
  const { change, isTornInSector, random } = tearing
  const { bytes, position } = change
  const part = Math.floor(random() * 4)
  if (bytes === undefined) {
    if (part === 1) durable.apply(change)
    return
  }
  if (part === 0 || part === 4) return
  const start = sectorStart(position)
  if (part === 2) {
    const kept = Math.floor(random() * (bytes.length + 1))
    const cached = sectorsOf(change, isTornInSector ? bytes.subarray(0, kept) : bytes)
    durable.write(cached.subarray(0, sectorEnd(position + kept) - start), start)
    return
  }
  const sectors = sectorsOf(change, bytes)
  if (part === 1) return durable.write(sectors, start)
  for (let at = 0; at < sectors.length; at += sectorBytes) {
    if (random() < 0.5) durable.write(sectors.subarray(at, at + sectorBytes), start + at)
  }
}

/** The sectors that the change touches, as the cache held them once `bytes` (all or a prefix of the change) had been written. */
function sectorsOf(change: FileChange, bytes: Uint8Array): Uint8Array {
  const sectors = new Contents(change.sectorsBefore)
  sectors.write(bytes, change.position - sectorStart(change.position))
  return sectors.bytes
}

function sectorStart(position: number): number {
  return position - (position % sectorBytes)
}

function sectorEnd(position: number): number {
  return Math.ceil(position / sectorBytes) * sectorBytes
}
