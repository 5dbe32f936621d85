/**
 * Carries out the changes to the journal's files, in order and in the disk's background.
 *
 * 1. A write that a later one replaces is skipped. So is one that is no longer wanted, while the disk is far behind.
 * 2. The waiting writes to one file are started together.
 */
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk, Done, WritableFile } from '@quorate/log/disk/disk'
import { handOver, type Step } from '@quorate/log/disk/steps'
import { inBackground } from '@quorate/log/disk/background'
import { assertInvariant } from '@quorate/protocol/platform/invariant'

export interface SegmentFile {
  readonly path: string
  /** Defined from the first write on. */
  handle?: WritableFile | undefined
}

export interface SegmentWrite {
  readonly file: SegmentFile
  readonly offset: number
  readonly bytes: Uint8Array
  isWanted(): boolean
  /** Not called if the write is skipped. */
  readonly done: Done
}

export class SegmentWriter {
  readonly #disk: Disk
  readonly #directory: string
  readonly #failed: (error: Error) => void
  #jobs: (SegmentWrite | Step)[] = []
  #isBusy = false
  #isStarting = false

  constructor(disk: Disk, directory: string, failed: (error: Error) => void) {
    this.#disk = disk
    this.#directory = directory
    this.#failed = failed
  }

  write(write: SegmentWrite): void {
    const last = this.#jobs.at(-1)
    if (isWriteTo(last, write.file) && last.offset === write.offset) this.#jobs.pop()
    this.add(write)
  }

  add(job: SegmentWrite | Step): void {
    this.#jobs.push(job)
    this.#proceed()
  }

  /** Frees the memory of the waiting writes that are no longer wanted. */
  shed(): void {
    this.#jobs = this.#jobs.filter((job) => typeof job === 'function' || job.isWanted())
  }

  #proceed(): void {
    if (this.#isStarting) return
    this.#isStarting = true
    while (!this.#isBusy && this.#jobs.length > 0) {
      this.#isBusy = true
      this.#nextStep()((error) => {
        assertInvariant(this.#isBusy, 'a job of the journal ends once')
        if (error !== undefined) this.#failed(error)
        this.#isBusy = false
        this.#proceed()
      })
    }
    this.#isStarting = false
  }

  #nextStep(): Step {
    const first = this.#jobs.shift()!
    if (typeof first === 'function') return first
    const { file } = first
    return (done) =>
      this.#open(file, (error) => {
        const writes = [first]
        while (isWriteTo(this.#jobs[0], file)) writes.push(this.#jobs.shift() as SegmentWrite)
        let leftCount = writes.length
        for (const { bytes, offset, done: written } of writes)
          handOver(
            (ended) =>
              error ? ended(error) : file.handle!.write(bytes, 0, bytes.length, offset, ended),
            (failure) => {
              written(failure)
              if (--leftCount === 0) done()
            },
          )
      })
  }

  #open(file: SegmentFile, done: Done, mayLackDirectory = true): void {
    if (file.handle !== undefined) return done()
    inBackground(this.#disk, ['openForWrite', file.path, { truncate: true }], (error, handle) => {
      file.handle = handle
      if (!(mayLackDirectory && isMissing(error))) return done(error)
      this.#makeDirectory((failure) =>
        failure === undefined ? this.#open(file, done, false) : done(failure),
      )
    })
  }

  /** A dataDir without `version-2` may be the mount point of a volume that has gone. */
  #makeDirectory(done: Done): void {
    const dataDir = this.#directory.slice(0, this.#directory.lastIndexOf('/'))
    inBackground(this.#disk, ['size', versionDirectory(dataDir)], (error) => {
      if (error === undefined) inBackground(this.#disk, ['makeDirectory', this.#directory], done)
      else done(error)
    })
  }
}

function isWriteTo(job: SegmentWrite | Step | undefined, file: SegmentFile): job is SegmentWrite {
  return typeof job === 'object' && job.file === file
}

export function isMissing(error: Error | undefined): boolean {
  return (error as { readonly code?: unknown } | undefined)?.code === 'ENOENT'
}
