/**
 * A log file that bypasses the page cache (ADR 19). A write only notes where its records are. A sync is one system call that writes their
 * blocks from there to the device, and returns when they are durable (O_DIRECT and O_DSYNC). See `WriteOptions.isSyncedLog`.
 *
 * 1. The last partial block is kept, and is rewritten with the records that follow, as the page cache would do.
 * 2. The file's length is a whole number of blocks, so it may end in more zeros than were written.
 * 3. Preallocated zeros are only counted, and go to the device after later records. They are the only writes allowed during a sync.
 */
import { constants, ftruncateSync, openSync, write, writeSync } from 'node:fs'
import type { DiskFile, Done } from '@quorate/log/disk/disk'
import { blockBytes, growPages } from '@quorate/log/disk/pages'
import { handOver } from '@quorate/log/disk/steps'
import { preallocatedZeros } from '@quorate/log/txn-log/preallocation'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { closeDescriptor, withDescriptor } from '../network/descriptor-reserve.ts'
import { isDiskFull } from './disk-full.ts'
import type { SyncOptions } from './sync-mode.ts'
import { dataFileMode } from './file-modes.ts'

const durableWrites = constants.O_WRONLY | constants.O_CREAT | constants.O_DSYNC

/** `source[start, end)` belongs at `position`. Both begin at a block boundary. */
interface Span {
  readonly source: Uint8Array
  readonly start: number
  readonly end: number
  readonly position: number
}

export interface DirectFileOptions extends SyncOptions {
  /** Called for each file that falls back to the page cache. */
  readonly onDirectRefused?: (path: string) => void
}

export class DirectFile implements DiskFile {
  readonly #path: string
  readonly #options: DirectFileOptions
  #descriptor: number
  #isDirect = true
  /** The data of the last partial block. */
  readonly #lastBlock = new Uint8Array(blockBytes)
  #unsynced: Span | undefined
  /** Where the records end. */
  #dataEnd = 0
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
  }

  size(): number {
    return this.#size
  }

  read(): never {
    throw new Error(`${this.#path} is open only for appending. Open it for reading instead.`)
  }

  write(source: Uint8Array, start: number, end: number, position: number, done: Done): void {
    this.#assertOpen()
    if (source !== preallocatedZeros) {
      const keptBytes = position % blockBytes
      assertInvariant(this.#unsynced === undefined, 'records follow an fsync', this.#path)
      assertInvariant(position === this.#dataEnd, 'records are only appended', position)
      assertInvariant(start % blockBytes === keptBytes, 'records are aligned', start, position)
      source.set(this.#lastBlock.subarray(0, keptBytes), start - keptBytes)
      this.#lastBlock.set(source.subarray(end - (end % blockBytes), end))
      this.#unsynced = { source, start: start - keptBytes, end, position: position - keptBytes }
      this.#dataEnd += end - start
    }
    this.#size = Math.max(this.#size, position + end - start)
    done()
  }

  sync(done: Done): void {
    this.#assertOpen()
    const span = this.#unsynced
    if (span === undefined) return done()
    const startedAtMs = performance.now()
    this.#isSyncing = true
    handOver(
      (written) => this.#writeSpan(span, written),
      (error) => {
        this.#isSyncing = false
        if (error === undefined) this.#unsynced = undefined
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

  /** Defers the close while a sync on another thread is using the descriptor. */
  close(): void {
    this.#closesAfterSync = this.#isSyncing
    if (this.#isSyncing || this.#isClosed) return
    this.#isClosed = true
    closeDescriptor(this.#descriptor)
  }

  #assertOpen(): void {
    assertInvariant(!this.#isClosed, 'a closed file is not written', this.#path)
  }

  /** Retries without the preallocated zeros if the disk is full: the data may still fit in space that was preallocated earlier. */
  #writeSpan({ source, start, end, position }: Span, done: Done): void {
    const dataLength = wholeBlocks(end - start)
    // More records may follow in the source if these end with a block.
    const addsZeros = this.#size > this.#sizeOnDisk && end % blockBytes !== 0
    const length = addsZeros ? wholeBlocks(this.#size - position) : dataLength
    growPages(source, start + length)
    source.fill(0, end, start + length)
    this.#writeOut({ source, start, end: start + length, position }, (error) => {
      if (length === dataLength || !isDiskFull(error)) done(error)
      else this.#writeOut({ source, start, end: start + dataLength, position }, done)
    })
  }

  /** Repeats the system call, which may write only some of the blocks. */
  #writeOut(blocks: Span, done: Done): void {
    const { source, start, end, position } = blocks
    const written = (error: Error | null, count: number): void => {
      if (error !== null) return this.#writeFailed(error, blocks, done)
      this.#sizeOnDisk = Math.max(this.#sizeOnDisk, position + count)
      if (start + count === end) done()
      else this.#writeOut({ source, start: start + count, end, position: position + count }, done)
    }
    if (this.#options.chooseSyncMode() === 'threaded')
      return write(this.#descriptor, source, start, end - start, position, written)
    let count: number
    try {
      count = writeSync(this.#descriptor, source, start, end - start, position)
    } catch (error) {
      return written(error as Error, 0)
    }
    written(null, count)
  }

  #writeFailed(error: Error, blocks: Span, done: Done): void {
    if (!this.#isDirect || !isDirectUnsupported(error)) return done(error)
    handOver((written) => {
      this.#fallBackToPageCache()
      this.#writeOut(blocks, written)
    }, done)
  }

  /** Falls back to the page cache. Writes are still durable when they return. */
  #fallBackToPageCache(): void {
    const direct = this.#descriptor
    this.#descriptor = this.#open(durableWrites & ~constants.O_CREAT)
    this.#isDirect = false
    closeDescriptor(direct)
    this.#options.onDirectRefused?.(this.#path)
  }

  #open(flags: number): number {
    return withDescriptor(() => openSync(this.#path, flags, dataFileMode))
  }
}

/** EINVAL means that direct writes are not supported here, or not with this alignment. */
function isDirectUnsupported(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EINVAL'
}

function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes
}
