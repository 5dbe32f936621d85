/**
 * One log file that is being appended to.
 *
 * 1. Records never overlap preallocated zeros that are still being written. Such a write waits for the zeros.
 * 2. At most one write of zeros is in flight, and none when the file is closed.
 * 3. At most {@link unsyncedBytesMax} bytes are written without an fsync: each write is limited to that size, and starts only after the
 *    previous one has been fsynced.
 */
import { assertInvariant } from '@quorate/protocol'
import type { Disk, DiskFile, Done } from '../disk/disk.ts'
import { asError } from '../log-error.ts'
import { unsyncedBytesMax } from './log-format.ts'
import { type Preallocation, preallocationStep } from './preallocation.ts'
import { handOver } from '../disk/steps.ts'

const zeros = new Uint8Array(preallocationStep)

export class LogFile {
  readonly path: string
  readonly #file: DiskFile
  readonly #isSyncForced: boolean
  readonly #preallocation: Preallocation
  /** Where the next record goes. */
  #position = 0
  /** Records and the zeros that are there or under way. */
  #size = 0
  #lastWriteBytes = 0
  /** Whether the last write of records still awaits a successful fsync. */
  #isUnsynced = false
  #zerosFrom = -1
  #afterZeros: (() => void) | undefined
  /** Zeros that could not be written (a full disk, say) are done without. */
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

  /** Writes `bytes[start, end)` behind the last record and makes it durable. */
  append(bytes: Uint8Array, start: number, end: number, done: Done): void {
    if (this.#isZeroing() && this.#position + (end - start) > this.#zerosFrom) {
      this.#afterZeros = () => this.append(bytes, start, end, done)
      return
    }
    assertInvariant(
      !this.#isUnsynced,
      'a log write starts after the previous one was fsynced',
      this.path,
    )
    this.#isUnsynced = true
    const stop = Math.min(end, start + unsyncedBytesMax)
    this.#lastWriteBytes = stop - start
    // Before the write is done: zeros that are asked for meanwhile go behind it.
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

  /** Writes zeros ahead if there are few left. To be called when no sync waits. */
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
    this.#write(zeros, 0, step, this.#zerosFrom, (error) => {
      this.#zerosFrom = -1
      this.#canPreallocate = error === undefined
      const next = this.#afterZeros
      this.#afterZeros = undefined
      next?.()
    })
  }

  /** Cuts off the zeros that were written ahead, and closes. The records must be synced. */
  close(done: Done): void {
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

  /** Closes it as it is, after a failure: while it is open its room is taken, also when it is removed. */
  leave(): void {
    if (this.#isZeroing()) {
      this.#afterZeros = () => this.leave()
      return
    }
    try {
      this.#file.close()
    } catch {
      // The disk has failed already, and that was told.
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
