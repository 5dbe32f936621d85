/**
 * Measures how long an fsync takes now in a replica's directories. The log cannot tell, because an idle server does not write to it.
 *
 * 1. One measurement is in flight at a time, so a stalled disk collects no calls.
 * 2. A failed call ends the measurement like a successful one. A disk that is full or broken is reported elsewhere.
 */
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Done } from '@quorate/log/disk/disk'
import { closing, inSteps, type Step } from '@quorate/log/disk/steps'
import { inBackground } from '@quorate/log/disk/background'
import type { DiskStorage } from '../../composition/disk-storage.ts'
import type { ServerDriver } from '../../composition/server-driver.ts'

/** The limit of a measurement, which has two fsyncs. With slower ones, a leader change pauses the clients for seconds. */
export const syncMsMax = 1_000

const fileName = 'disk-timer.tmp'
const content = Uint8Array.of(0)

type Clock = Pick<ServerDriver, 'after' | 'monotonicMs'>

export class DiskTimer {
  readonly #storage: DiskStorage
  readonly #clock: Clock
  readonly #waiters = new Set<(syncMs: number) => void>()
  #isMeasuring = false

  constructor(storage: DiskStorage, clock: Clock) {
    this.#storage = storage
    this.#clock = clock
  }

  /** Calls `done` later, with the time of the slower directory, or with {@link syncMsMax}. */
  measure(done: (syncMs: number) => void): void {
    const waiter = (syncMs: number): void => {
      this.#waiters.delete(waiter)
      timeout.cancel()
      done(syncMs)
    }
    const timeout = this.#clock.after(syncMsMax, () => waiter(syncMsMax))
    this.#waiters.add(waiter)
    if (!this.#isMeasuring) this.#start()
  }

  #start(): void {
    const directories = new Set([this.#storage.dataDirectory, this.#storage.logDirectory])
    const results: number[] = []
    this.#isMeasuring = true
    for (const directory of directories)
      this.#measureIn(directory, (syncMs) => {
        results.push(syncMs)
        // The disk's callbacks are not events of the replica, but a timer is.
        if (results.length === directories.size)
          this.#clock.after(0, () => this.#ended(Math.max(...results)))
      })
  }

  #ended(syncMs: number): void {
    this.#isMeasuring = false
    for (const waiter of Array.from(this.#waiters)) waiter(Math.min(syncMs, syncMsMax))
  }

  /** Only the second fsync is timed. The first also commits the new file's metadata, and so waits for a snapshot that is being written. */
  #measureIn(directory: string, done: (syncMs: number) => void): void {
    const disk = this.#storage.backgroundDisk ?? this.#storage.disk
    const path = `${versionDirectory(directory)}/${fileName}`
    inBackground(disk, ['openForWrite', path, { truncate: false }], (_error, file) => {
      if (file === undefined) return done(0)
      let syncMs = 0
      const write: Step = (next) => file.write(content, 0, content.length, 0, next)
      const sync: Step = (next) => {
        const startMs = this.#clock.monotonicMs
        file.sync((error) => {
          syncMs = this.#clock.monotonicMs - startMs
          next(error)
        })
      }
      const remove: Done = () => inBackground(disk, ['remove', path], () => done(syncMs))
      inSteps([write, sync, write, sync], closing(file, remove))
    })
  }
}
