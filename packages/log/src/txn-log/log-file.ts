/**
 * One log file that is being appended to.
 *
 * 1. Records never overlap preallocated zeros that are still being written. Such a write waits for the zeros.
 * 2. At most one write of zeros is in flight, and none when the file is closed.
 * 3. At most {@link unsyncedBytesMax} bytes are written without an fsync: each write is limited to that size, and starts only after the
 *    previous one has been fsynced.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Disk, DiskFile, Done } from '../disk/disk.ts'
import { blockBytes, growPages } from '../disk/pages.ts'
import { asError } from '../log-error.ts'
import { unsyncedBytesMax } from './log-format.ts'
import { preallocatedZeros, type Preallocation } from './preallocation.ts'
import { handOver } from '../disk/steps.ts'

export class LogFile {
  readonly path: string
  readonly #file: DiskFile
  readonly #isSyncForced: boolean
  readonly #preallocation: Preallocation
  /** Where the next record goes. */
  #position = 0
  /** The file size: records plus preallocated zeros, including writes in flight. */
  #size = 0
  #lastWriteBytes = 0
  /** Whether the last write of records still awaits a successful fsync. */
  #isUnsynced = false
  #zerosFrom = -1
  #afterZeros: (() => void) | undefined
  /** False once a write of zeros has failed, for example on a full disk. The log then continues without preallocation. */
  #canPreallocate = true

  constructor(
    disk: Disk,
    path: string,
    options: { readonly isSyncForced: boolean; readonly preallocation: Preallocation },
  ) {
    this.path = path
    this.#file = disk.openForWrite(path, { truncate: false, isSyncedLog: options.isSyncForced })
    this.#isSyncForced = options.isSyncForced
    this.#preallocation = options.preallocation
  }

  /** Bytes of the header and the records. */
  get position(): number {
    return this.#position
  }

  /**
   * Writes `bytes[start, end)` after the last record and makes it durable.
   * @param bytes from `reservePages`. Any of them may be overwritten.
   */
  append(bytes: Uint8Array, start: number, end: number, done: Done): void {
    const offsetInBlock = this.#position % blockBytes
    if (start % blockBytes !== offsetInBlock) {
      // The records were laid out for a new file, which could not be created.
      const movedEnd = offsetInBlock + end - start
      growPages(bytes, movedEnd)
      return this.append(bytes.copyWithin(offsetInBlock, start, end), offsetInBlock, movedEnd, done)
    }
    if (this.#isZeroing() && this.#position + (end - start) > this.#zerosFrom) {
      assertInvariant(this.#afterZeros === undefined, 'one write waits for the zeros', this.path)
      this.#afterZeros = () => this.append(bytes, start, end, done)
      return
    }
    assertInvariant(
      !this.#isUnsynced,
      'a log write starts after the previous one was fsynced',
      this.path,
    )
    this.#isUnsynced = true
    // A record is split only between blocks. Otherwise a crash could leave a partly written sector in it, which looks like damage.
    const stop = Math.min(end, start + unsyncedBytesMax - offsetInBlock)
    this.#lastWriteBytes = stop - start
    // Update the size before the write completes, so that zeros preallocated in the meantime go after it.
    this.#size = Math.max(this.#size, this.#position + stop - start)
    this.#write(bytes, start, stop, this.#position, (writeError) => {
      if (writeError !== undefined) return done(writeError)
      this.#position += stop - start
      this.#sync((syncError) => {
        this.#isUnsynced = syncError !== undefined
        if (syncError !== undefined || stop === end) done(syncError)
        else this.append(bytes, stop, end, done)
      })
    })
  }

  /** Preallocates more zeros if few are left. Call it when no fsync is waiting. */
  extend(): void {
    if (!this.#canPreallocate || this.#isZeroing()) return
    const step = this.#preallocation.nextStep(this.#position, this.#size, this.#lastWriteBytes)
    if (step === 0) return
    this.#zerosFrom = this.#size
    assertInvariant(
      this.#zerosFrom >= this.#position,
      'preallocated zeros never overwrite records',
      this.#zerosFrom,
      this.#position,
    )
    this.#size += step
    this.#write(preallocatedZeros, 0, step, this.#zerosFrom, (error) => {
      this.#zerosFrom = -1
      this.#canPreallocate = error === undefined
      const next = this.#afterZeros
      this.#afterZeros = undefined
      next?.()
    })
  }

  /** Truncates the preallocated zeros and closes the file. The records must already be fsynced. */
  close(done: Done): void {
    assertInvariant(!this.#isUnsynced, 'a log file is fsynced before it is closed', this.path)
    if (this.#isZeroing()) {
      this.#afterZeros = () => this.close(done)
      return
    }
    try {
      if (this.#size > this.#position) this.#file.truncate(this.#position)
    } catch (error) {
      this.leave()
      return done(asError(error))
    }
    try {
      this.#file.close()
    } catch (error) {
      return done(asError(error))
    }
    done()
  }

  /** Closes the file as it is, after a failure. An open file occupies disk space even after it is removed. */
  leave(): void {
    if (this.#isZeroing()) {
      this.#afterZeros = () => this.leave()
      return
    }
    try {
      this.#file.close()
    } catch {
      // The disk has already failed, and that failure was reported.
    }
  }

  #isZeroing(): boolean {
    return this.#zerosFrom >= 0
  }

  #write(source: Uint8Array, start: number, end: number, position: number, done: Done): void {
    handOver((handed) => this.#file.write(source, start, end, position, handed), done)
  }

  #sync(done: Done): void {
    if (this.#isSyncForced) handOver((handed) => this.#file.sync(handed), done)
    else done()
  }
}
