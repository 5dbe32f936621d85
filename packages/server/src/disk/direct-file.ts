/**
 * A log file that bypasses the page cache (ADR 19). A write goes into a buffer. A sync is one system call that writes the buffer's blocks
 * to the device and returns when they are durable (O_DIRECT and O_DSYNC).
 *
 * 1. The last partial block stays in the buffer and is rewritten with the data that follows, as the page cache would do.
 * 2. The file's length is a whole number of blocks, so it may end in more zeros than were written.
 * 3. Preallocated zeros are only counted, not buffered. They are therefore the only writes allowed while a sync uses the buffer.
 */
import { constants, ftruncateSync, openSync, write, writeSync } from 'node:fs'
import type { DiskFile, Done } from '@quorate/log/disk/disk'
import { handOver } from '@quorate/log/disk/steps'
import { unsyncedBytesMax } from '@quorate/log/txn-log/log-format'
import { preallocationStepMax } from '@quorate/log/txn-log/preallocation'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { closeDescriptor, withDescriptor } from '../network/descriptor-reserve.ts'
import { isDiskFull } from './disk-full.ts'
import type { SyncMode, SyncOptions } from './sync-mode.ts'
import { dataFileMode } from './file-modes.ts'

/** The alignment of offsets, lengths and addresses. If a device needs a larger one, the file falls back to the page cache. */
const blockBytes = 4_096
const zeros = Buffer.alloc(preallocationStepMax)
const durableWrites = constants.O_WRONLY | constants.O_CREAT | constants.O_DSYNC

/**
 * The buffer of the last closed file, for the next one. A buffer never shrinks: V8 would discard all optimised code of the thread, and from
 * then on check for a detached buffer at every access to any typed array.
 */
let spareBuffer: ArrayBuffer | undefined

export interface DirectFileOptions extends SyncOptions {
  /** Called for each file that falls back to the page cache. */
  readonly onDirectRefused?: (path: string) => void
}

export class DirectFile implements DiskFile {
  readonly #path: string
  readonly #options: DirectFileOptions
  #descriptor: number
  #isDirect = true
  readonly #buffer: ArrayBuffer
  /** The end of the file, from a block boundary to the last byte of data. */
  readonly #tail: Uint8Array
  #tailPosition = 0
  #tailLength = 0
  #size = 0
  #sizeOnDisk = 0
  #isSyncing = false
  #closesAfterSync = false
  #isClosed = false

  /** @returns a new file, or undefined if the operating system or file system does not support direct writes */
  static create(path: string, options: DirectFileOptions): DirectFile | undefined {
    // On other systems, O_DSYNC may not flush the drive's cache.
    if (process.platform !== 'linux') return undefined
    try {
      return new DirectFile(path, options)
    } catch (error) {
      if (!isDirectUnsupported(error)) throw error
      options.onDirectRefused?.(path)
      return undefined
    }
  }

  private constructor(path: string, options: DirectFileOptions) {
    this.#path = path
    this.#options = options
    this.#descriptor = this.#open(durableWrites | constants.O_DIRECT)
    // A resizable buffer has its own pages, so it is page-aligned. Node has no API to request alignment.
    this.#buffer = spareBuffer ?? new ArrayBuffer(0, { maxByteLength: 2 * unsyncedBytesMax })
    this.#tail = new Uint8Array(this.#buffer)
    spareBuffer = undefined
  }

  size(): number {
    return this.#size
  }

  read(): never {
    throw new Error(`${this.#path} is open only for appending. Open it for reading instead.`)
  }

  write(source: Uint8Array, start: number, end: number, position: number, done: Done): void {
    this.#assertOpen()
    const at = position - this.#tailPosition
    if (at < this.#tailLength)
      throw new Error(
        `A write at offset ${position} would overwrite data in the append-only file ${this.#path}.`,
      )
    const bytes = source.subarray(start, end)
    if (!isPreallocation(bytes)) {
      if (this.#isSyncing)
        throw new Error(`Data was written to ${this.#path} while its fsync was in flight.`)
      this.#growBuffer(at + bytes.length)
      this.#tail.fill(0, this.#tailLength, at).set(bytes, at)
      this.#tailLength = at + bytes.length
    }
    this.#size = Math.max(this.#size, position + bytes.length)
    done()
  }

  sync(done: Done): void {
    this.#assertOpen()
    const startedAtMs = performance.now()
    this.#isSyncing = true
    handOver(
      (written) => this.#writeTail(written),
      (error) => {
        this.#isSyncing = false
        this.#options.onSynced?.(performance.now() - startedAtMs)
        if (this.#closesAfterSync) this.close()
        done(error)
      },
    )
  }

  /** Removes trailing zeros in whole blocks. To truncate within a block, the kernel would have to read it first. */
  truncate(size: number): void {
    this.#size = size
    if (wholeBlocks(size) >= this.#sizeOnDisk) return
    this.#sizeOnDisk = wholeBlocks(size)
    ftruncateSync(this.#descriptor, this.#sizeOnDisk)
  }

  /** Defers the close while a sync on another thread is using the descriptor and the buffer. */
  close(): void {
    this.#closesAfterSync = this.#isSyncing
    if (this.#isSyncing || this.#isClosed) return
    this.#isClosed = true
    spareBuffer = this.#buffer
    closeDescriptor(this.#descriptor)
  }

  #assertOpen(): void {
    assertInvariant(!this.#isClosed, 'a closed file leaves its buffer to the next one', this.#path)
  }

  /** Retries without the preallocated zeros if the disk is full: the data may still fit in space that was preallocated earlier. */
  #writeTail(done: Done): void {
    const dataLength = wholeBlocks(this.#tailLength)
    const grows = this.#size > this.#sizeOnDisk
    const length = grows ? wholeBlocks(this.#size - this.#tailPosition) : dataLength
    this.#writeBlocks(length, (error) => {
      if (length > dataLength && isDiskFull(error)) this.#writeBlocks(dataLength, done)
      else done(error)
    })
  }

  #writeBlocks(length: number, done: Done): void {
    this.#growBuffer(length)
    this.#tail.fill(0, this.#tailLength, length)
    this.#writeOut(0, length, (error) => {
      if (error === undefined) this.#keepLastBlock(length)
      done(error)
    })
  }

  #writeOut(start: number, end: number, done: Done): void {
    if (start === end) return done()
    const span = { offset: start, length: end - start, position: this.#tailPosition + start }
    const mode = this.#options.chooseSyncMode()
    writeSome({ descriptor: this.#descriptor, bytes: this.#tail, span, mode }, (error, count) => {
      if (error === null) return this.#writeOut(start + count, end, done)
      if (!this.#isDirect || !isDirectUnsupported(error)) return done(error)
      handOver((written) => {
        this.#fallBackToPageCache()
        this.#writeOut(start, end, written)
      }, done)
    })
  }

  /** Falls back to the page cache. Writes are still durable when they return. */
  #fallBackToPageCache(): void {
    const direct = this.#descriptor
    this.#descriptor = this.#open(durableWrites & ~constants.O_CREAT)
    this.#isDirect = false
    closeDescriptor(direct)
    this.#options.onDirectRefused?.(this.#path)
  }

  #keepLastBlock(writtenBytes: number): void {
    this.#sizeOnDisk = Math.max(this.#sizeOnDisk, this.#tailPosition + writtenBytes)
    const fullBytes = this.#tailLength - (this.#tailLength % blockBytes)
    this.#tail.copyWithin(0, fullBytes, this.#tailLength)
    this.#tailPosition += fullBytes
    this.#tailLength -= fullBytes
  }

  #growBuffer(length: number): void {
    if (length > this.#buffer.byteLength) this.#buffer.resize(wholeBlocks(length))
  }

  #open(flags: number): number {
    return withDescriptor(() => openSync(this.#path, flags, dataFileMode))
  }
}

interface Writing {
  readonly descriptor: number
  readonly bytes: Uint8Array
  readonly span: { readonly offset: number; readonly length: number; readonly position: number }
  readonly mode: SyncMode
}

/** Makes one system call, which may write only some of the bytes. */
function writeSome(
  { descriptor, bytes, span: { offset, length, position }, mode }: Writing,
  done: (error: Error | null, count: number) => void,
): void {
  if (mode === 'threaded') return write(descriptor, bytes, offset, length, position, done)
  let count: number
  try {
    count = writeSync(descriptor, bytes, offset, length, position)
  } catch (error) {
    return done(error as Error, 0)
  }
  done(null, count)
}

/** EINVAL means that direct writes are not supported here, or not with this alignment. */
function isDirectUnsupported(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EINVAL'
}

function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes
}

/** Whether the bytes are preallocation. A run of zeros longer than one preallocation step is part of a large record. */
function isPreallocation(bytes: Uint8Array): boolean {
  return (
    bytes.length <= zeros.length && zeros.compare(bytes, 0, bytes.length, 0, bytes.length) === 0
  )
}
