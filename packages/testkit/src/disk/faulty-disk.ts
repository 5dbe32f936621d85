/**
 * The disk as one run of a server sees it. It injects the test's faults, and is detached when the server is killed.
 *
 * 1. After the server is killed, its operations no longer reach the disk, but appear to succeed. Its remaining work in this
 *    process must finish without any visible effect.
 */
import type { Alarm, Clock } from '@quorate/client/core'
import type { Disk, DiskFile, Done, WriteOptions } from '@quorate/log/disk/disk'
import { DiskError } from '@quorate/log/disk/memory-file'
import { afterRealTurn } from '../real-turn.ts'

/** A server's access to the disk, from its start until it stops or is killed. */
export class DiskMount {
  readonly #clock: Pick<Clock, 'wakeAfter'>
  readonly #waiting = new Map<Alarm, () => void>()
  isOver = false

  constructor(clock: Pick<Clock, 'wakeAfter'>) {
    this.#clock = clock
  }

  after(delayMs: number, run: () => void): void {
    const alarm = this.#clock.wakeAfter(delayMs, () => {
      this.#waiting.delete(alarm)
      run()
    })
    this.#waiting.set(alarm, run)
  }

  /** Completes the pending operations in the next event-loop iteration, when the killed server can no longer reply to anyone. */
  end(): void {
    this.isOver = true
    this.cancelDelays()
  }

  /** Completes the operations that a slow disk is delaying. */
  cancelDelays(): void {
    for (const [alarm, run] of this.#waiting) {
      alarm.cancel()
      afterRealTurn(run)
    }
    this.#waiting.clear()
  }
}

export class FaultyDisk implements Disk {
  readonly #disk: Disk
  readonly #faults: DiskFaults
  readonly #mount: DiskMount

  constructor(disk: Disk, faults: DiskFaults, mount: DiskMount) {
    this.#disk = disk
    this.#faults = faults
    this.#mount = mount
  }

  openForRead(path: string): DiskFile {
    return this.#wrapped(this.#disk.openForRead(path))
  }

  openForWrite(path: string, options: WriteOptions): DiskFile {
    if (this.#mount.isOver) throw new DiskError('EIO', 'The test killed the server.')
    this.#throwFailure()
    return this.#wrapped(this.#disk.openForWrite(path, options))
  }

  list(directory: string): readonly string[] {
    return this.#disk.list(directory)
  }

  makeDirectory(path: string): void {
    this.#change(() => this.#disk.makeDirectory(path))
  }

  rename(from: string, to: string): void {
    this.#change(() => this.#disk.rename(from, to))
  }

  remove(path: string): void {
    this.#change(() => this.#disk.remove(path))
  }

  syncNames(directory: string, done: Done): void {
    const error = errorOf(this.#faults, 'change')
    if (this.#mount.isOver) done()
    else if (error !== undefined) done(error)
    else this.#disk.syncNames(directory, done)
  }

  #wrapped(file: DiskFile): DiskFile {
    return new FaultyFile(file, this.#faults, this.#mount)
  }

  #change(change: () => void): void {
    if (this.#mount.isOver) return
    this.#throwFailure()
    change()
  }

  #throwFailure(): void {
    const error = errorOf(this.#faults, 'change')
    if (error !== undefined) throw error
  }
}

class FaultyFile implements DiskFile {
  readonly #file: DiskFile
  readonly #faults: DiskFaults
  readonly #mount: DiskMount

  constructor(file: DiskFile, faults: DiskFaults, mount: DiskMount) {
    this.#file = file
    this.#faults = faults
    this.#mount = mount
  }

  size(): number {
    return this.#file.size()
  }

  read(target: Uint8Array, start: number, end: number, position: number): number {
    return this.#file.read(target, start, end, position)
  }

  write(source: Uint8Array, start: number, end: number, position: number, done: Done): void {
    const grows = position + end - start > this.#file.size()
    const error = errorOf(this.#faults, grows ? 'growth' : 'change')
    if (this.#mount.isOver) done()
    else if (error !== undefined) done(error)
    else this.#file.write(source, start, end, position, done)
  }

  sync(done: Done): void {
    const { slowMs } = this.#faults
    if (slowMs > 0 && !this.#mount.isOver) this.#mount.after(slowMs, () => this.#sync(done))
    else this.#sync(done)
  }

  #sync(done: Done): void {
    const error = errorOf(this.#faults, 'change')
    if (this.#mount.isOver) done()
    else if (error !== undefined) done(error)
    else this.#file.sync(done)
  }

  truncate(size: number): void {
    if (!this.#mount.isOver) this.#file.truncate(size)
  }

  close(): void {
    if (!this.#mount.isOver) this.#file.close()
  }
}

/** A full disk rejects only operations that grow a file. */
function errorOf({ failure }: DiskFaults, step: 'growth' | 'change'): Error | undefined {
  if (failure === undefined || (failure === 'ENOSPC' && step === 'change')) return undefined
  return new DiskError(failure, 'The test injected a disk failure.')
}

/** The faults that are currently injected into a test server's disk. */
export class DiskFaults {
  /** The delay of every fsync. */
  slowMs = 0
  /** The system error code with which writes and fsyncs fail, if any. */
  failure: string | undefined

  repair(): void {
    this.slowMs = 0
    this.failure = undefined
  }
}
