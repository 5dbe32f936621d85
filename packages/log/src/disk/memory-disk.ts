/**
 * An in-memory disk that can fail like a real one, for simulation and crash tests.
 *
 * A crash preserves everything that was fsynced. Of each later write, it preserves a prefix or any subset of the 512-byte sectors, each as
 * the page cache held it. Of the creations, renames and removals since the last directory fsync, it preserves a prefix. The `random`
 * function chooses. A process kill preserves all completed writes, but does not make them durable.
 */
import type { Disk, DiskFile, Done, WriteOptions } from './disk.ts'
import { DiskError, type FileChange, MemoryFile } from './memory-file.ts'

export interface MemoryDiskOptions {
  /** Returns a number in [0, 1) that decides what survives a crash. By default, only fsynced data survives. */
  readonly random?: () => number
  /** Writes and syncs wait for {@link MemoryDisk.completeNext}; default: they complete at once. */
  readonly isQueued?: boolean
  /** The total capacity for all files. A write that would exceed it fails with ENOSPC. */
  readonly capacityBytes?: number
  /** Called before each fsync with its number, from 1. If true, the fsync fails with EIO and a crash loses the writes it covered. */
  readonly failsSync?: (count: number) => boolean
  /** Like `failsSync`, for writes. A failed write changes nothing. */
  readonly failsWrite?: (count: number) => boolean
}

type NameChange = (names: Map<string, MemoryFile>) => void

export class MemoryDisk implements Disk {
  readonly #options: MemoryDiskOptions
  readonly #random: () => number
  #names = new Map<string, MemoryFile>()
  #durableNames = new Map<string, MemoryFile>()
  /** Creations, renames and removals that no directory fsync has covered yet, each with its directory. */
  #nameChanges: { readonly directory: string; readonly change: NameChange }[] = []
  #queue: (() => void)[] = []
  #syncCount = 0
  #writeCount = 0
  #openCount = 0
  /** Incremented by each crash or kill, which invalidates the handles opened earlier. */
  #life = 0

  constructor(options: MemoryDiskOptions = {}) {
    this.#options = options
    this.#random = options.random ?? ((): number => 1)
  }

  /** The number of queued writes and fsyncs. */
  get pendingCount(): number {
    return this.#queue.length
  }

  get syncCount(): number {
    return this.#syncCount
  }

  /** The number of open files. On a real disk, an open file occupies space even after it is removed. */
  get openCount(): number {
    return this.#openCount
  }

  /** Completes the oldest queued write or fsync. Returns whether there was one. */
  completeNext(): boolean {
    const operation = this.#queue.shift()
    operation?.()
    return operation !== undefined
  }

  /**
   * Simulates a process kill. Completed writes stay visible, fsynced or not, and each queued write may or may not take effect. A later
   * {@link crash} can still lose whatever was not fsynced.
   */
  kill(): void {
    this.#life++
    this.#openCount = 0
    this.#queue = []
    for (const file of this.#names.values()) file.kill(this.#random)
  }

  /** Simulates a power failure. Queued operations never complete, unsynced data is lost or torn, and open handles become invalid. */
  crash(): void {
    this.#life++
    this.#openCount = 0
    this.#queue = []
    const kept = Math.floor((1 - this.#random()) * (this.#nameChanges.length + 1))
    for (const { change } of this.#nameChanges.slice(0, kept)) change(this.#durableNames)
    this.#nameChanges = []
    this.#names = new Map(this.#durableNames)
    for (const file of this.#names.values()) file.crash(this.#random)
  }

  /** The paths of all files. */
  get paths(): readonly string[] {
    return [...this.#names.keys()]
  }

  /** The total size of all files. */
  usedBytes(): number {
    return [...new Set(this.#names.values())].reduce((sum, one) => sum + one.size, 0)
  }

  has(path: string): boolean {
    return this.#names.has(path)
  }

  /** The whole file, as a reader sees it now. */
  contents(path: string): Uint8Array {
    return this.#find(path).bytes.slice()
  }

  /** Creates a file that is immediately durable. */
  install(path: string, bytes: Uint8Array): void {
    const file = new MemoryFile(bytes)
    this.#names.set(path, file)
    this.#durableNames.set(path, file)
  }

  /** Simulates bit rot: flips bits of one byte in both the cached and the durable contents. */
  flip(path: string, offset: number, mask: number): void {
    this.#find(path).flip(offset, mask)
  }

  openForRead(path: string): DiskFile {
    return this.#handle(this.#find(path))
  }

  openForWrite(path: string, options: WriteOptions): DiskFile {
    let file = this.#names.get(path)
    if (file === undefined) {
      file = new MemoryFile(new Uint8Array(0))
      const created = file
      this.#changeNames(directoryOf(path), (names) => names.set(path, created))
    } else if (options.truncate) file.truncate(0)
    return this.#handle(file)
  }

  list(directory: string): readonly string[] {
    const prefix = `${directory}/`
    const names: string[] = []
    for (const path of this.#names.keys())
      if (path.startsWith(prefix) && !path.includes('/', prefix.length))
        names.push(path.slice(prefix.length))
    return names
  }

  /** The paths of all files in a directory and its subdirectories. */
  pathsBelow(directory: string): readonly string[] {
    return [...this.#names.keys()].filter((path) => path.startsWith(`${directory}/`))
  }

  /** Does nothing: files are keyed by their full path, so there are no directories to create or to lose in a crash. */
  makeDirectory(_path: string): void {}

  rename(from: string, to: string): void {
    const file = this.#find(from)
    this.#changeNames(directoryOf(to), (names) => {
      names.delete(from)
      names.set(to, file)
    })
  }

  /** Creates a hard link. Durable only after {@link syncNames}. */
  link(from: string, to: string): void {
    const file = this.#find(from)
    if (this.has(to)) throw new Error(`the file ${to} exists`)
    this.#changeNames(directoryOf(to), (names) => names.set(to, file))
  }

  remove(path: string): void {
    this.#find(path)
    this.#changeNames(directoryOf(path), (names) => names.delete(path))
  }

  /** The synchronous form of {@link syncNames}, for code that sets up a disk. */
  syncDirectory(path: string): void {
    for (const { directory, change } of this.#nameChanges) {
      if (directory === path) change(this.#durableNames)
    }
    this.#nameChanges = this.#nameChanges.filter(({ directory }) => directory !== path)
  }

  syncNames(directory: string, done: Done): void {
    this.syncDirectory(directory)
    done()
  }

  #changeNames(directory: string, change: NameChange): void {
    change(this.#names)
    this.#nameChanges.push({ directory, change })
  }

  #find(path: string): MemoryFile {
    const file = this.#names.get(path)
    if (file === undefined) throw new DiskError('ENOENT', `there is no file ${path}`)
    return file
  }

  #handle(file: MemoryFile): DiskFile {
    const life = this.#life
    let isOpen = true
    this.#openCount++
    const check = (): void => {
      if (!isOpen || life !== this.#life) throw new DiskError('EBADF', 'the file is closed')
    }
    return {
      size: () => file.size,
      read(target, start, end, position) {
        check()
        const count = Math.max(0, Math.min(end - start, file.size - position))
        target.set(file.view(position, position + count), start)
        return count
      },
      write: (source, start, end, position, done) => {
        check()
        // An in-flight write may reach the disk before it completes, so a crash can already tear it.
        const write = file.startWrite(source.subarray(start, end), position)
        this.#enqueue(() => this.#completeWrite(file, write, done))
      },
      sync: (done) => {
        check()
        const covered = file.completedChanges()
        this.#enqueue(() => this.#completeSync(file, covered, done))
      },
      truncate(size) {
        check()
        file.truncate(size)
      },
      close: () => {
        check()
        isOpen = false
        this.#openCount--
      },
    }
  }

  #enqueue(operation: () => void): void {
    if (this.#options.isQueued === true) this.#queue.push(operation)
    else operation()
  }

  #completeWrite(file: MemoryFile, write: FileChange, done: Done): void {
    if (this.#options.failsWrite?.(++this.#writeCount) === true) {
      file.drop([write])
      return done(new DiskError('EIO', 'a write failed'))
    }
    const { capacityBytes = Infinity } = this.#options
    if (capacityBytes < Infinity && this.usedBytes() + file.growthOf(write) > capacityBytes) {
      file.drop([write])
      return done(new DiskError('ENOSPC', 'no space is left'))
    }
    file.completeWrite(write)
    done()
  }

  #completeSync(file: MemoryFile, covered: readonly FileChange[], done: Done): void {
    this.#syncCount++
    if (this.#options.failsSync?.(this.#syncCount) === true) {
      file.drop(covered)
      return done(new DiskError('EIO', 'a sync failed'))
    }
    file.makeDurable(covered)
    done()
  }
}

function directoryOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'))
}
