/** Implements the log package's `Disk` on real files. */
import {
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  unlinkSync,
  writeSync,
} from 'node:fs'
import type { Disk, DiskFile, Done, WriteOptions } from '@quorate/log/disk/disk'
import { handOver, type Step } from '@quorate/log/disk/steps'
import { replyOf } from '@quorate/log/disk/background'
import { unlessCode } from '@quorate/protocol/platform/if-readable'
import {
  closeDescriptor,
  reserveDescriptors,
  withDescriptor,
} from '../network/descriptor-reserve.ts'
import { prepareThread } from '../platform/prepare-thread.ts'
import { BackgroundFiles } from './background-files.ts'
import { DirectFile, type DirectFileOptions } from './direct-file.ts'
import { makeDurableDirectory, syncNames } from './durable-directory.ts'
import { dataFileMode } from './file-modes.ts'

export interface NodeDiskOptions extends DirectFileOptions {
  /** Whether log files bypass the page cache where possible. */
  readonly isLogDirect?: boolean
  /** Called after a file was opened for writing, renamed to this path, or removed. */
  readonly onFileChanged?: (path: string) => void
  /** Wraps each file of the transaction log that is opened for appending. */
  readonly guardLog?: (file: DiskFile) => DiskFile
  /** Whether the disk has a `background`. The other options do not apply to its calls. */
  readonly hasBackground?: boolean
}

export class NodeDisk implements Disk {
  readonly background: BackgroundFiles | undefined
  readonly #options: NodeDiskOptions

  constructor(options: NodeDiskOptions) {
    this.#options = options
    this.background = options.hasBackground === true ? new BackgroundFiles() : undefined
    reserveDescriptors()
    // The tools and workers build their trees from files.
    prepareThread()
  }

  openForRead(path: string): DiskFile {
    return this.#open(path, constants.O_RDONLY)
  }

  openForWrite(path: string, options: WriteOptions): DiskFile {
    const file = this.#openForWrite(path, options)
    this.#options.onFileChanged?.(path)
    // Only the writer of the log sets this hint, whether or not it fsyncs.
    return options.isSyncedLog === undefined ? file : (this.#options.guardLog?.(file) ?? file)
  }

  #openForWrite(path: string, options: WriteOptions): DiskFile {
    if (options.isSyncedLog === true && this.#options.isLogDirect === true) {
      const file = DirectFile.create(path, this.#options)
      if (file !== undefined) return file
    }
    const flags = constants.O_RDWR | constants.O_CREAT | (options.truncate ? constants.O_TRUNC : 0)
    return this.#open(path, flags)
  }

  #open(path: string, flags: number): DiskFile {
    const descriptor = withDescriptor(() => openSync(path, flags, dataFileMode))
    return new NodeDiskFile(descriptor, this.#options)
  }

  list(directory: string): readonly string[] {
    return unlessCode(() => withDescriptor(() => readdirSync(directory)), 'ENOENT') ?? []
  }

  makeDirectory(path: string): void {
    makeDurableDirectory(path)
  }

  rename(from: string, to: string): void {
    renameSync(from, to)
    this.#options.onFileChanged?.(to)
  }

  remove(path: string): void {
    unlinkSync(path)
    this.#options.onFileChanged?.(path)
  }

  syncNames(directory: string, done: Done): void {
    if (this.background !== undefined) return this.background.syncNames(directory, done)
    syncNames(directory, this.#options.chooseSyncMode(), done)
  }
}

/** For work that serves no clients meanwhile. */
export function blockingDisk(): NodeDisk {
  return new NodeDisk({ chooseSyncMode: () => 'blocking' })
}

class NodeDiskFile implements DiskFile {
  readonly #descriptor: number
  readonly #options: NodeDiskOptions
  #closesAfterSync = false
  #isSyncing = false

  constructor(descriptor: number, options: NodeDiskOptions) {
    this.#descriptor = descriptor
    this.#options = options
  }

  size(): number {
    return fstatSync(this.#descriptor).size
  }

  read(target: Uint8Array, start: number, end: number, position: number): number {
    let at = start
    while (at < end) {
      const count = readSync(this.#descriptor, target, at, end - at, position + at - start)
      if (count === 0) break
      at += count
    }
    return at - start
  }

  /** Writes synchronously. A write to the page cache is a memory copy, which is faster than a round trip to another thread. */
  write(source: Uint8Array, start: number, end: number, position: number, done: Done): void {
    try {
      let at = start
      while (at < end) {
        at += writeSync(this.#descriptor, source, at, end - at, position + at - start)
      }
    } catch (error) {
      done(error as Error)
      return
    }
    done()
  }

  sync(done: Done): void {
    const startedAtMs = performance.now()
    if (this.#options.chooseSyncMode() === 'blocking') {
      this.#syncBlocking(startedAtMs, done)
      return
    }
    this.#isSyncing = true
    fdatasync(this.#descriptor, (error) => {
      this.#isSyncing = false
      this.#options.onSynced?.(performance.now() - startedAtMs)
      if (this.#closesAfterSync) closeDescriptor(this.#descriptor)
      done(error ?? undefined)
    })
  }

  #syncBlocking(startedAtMs: number, done: Done): void {
    try {
      fdatasyncSync(this.#descriptor)
    } catch (error) {
      done(error as Error)
      return
    }
    this.#options.onSynced?.(performance.now() - startedAtMs)
    done()
  }

  truncate(size: number): void {
    ftruncateSync(this.#descriptor, size)
  }

  /** Defers the close while an fsync runs on another thread. Otherwise the descriptor could be reused for another file meanwhile. */
  close(): void {
    if (this.#isSyncing) this.#closesAfterSync = true
    else closeDescriptor(this.#descriptor)
  }
}

/** Runs a disk operation, and rejects with the error that it throws or reports. */
export async function whenDone(step: Step): Promise<void> {
  await replyOf<void>((done) => handOver(step, done))
}
