/**
 * A server's disk in virtual time. It wraps the log package's MemoryDisk. Writes and fsyncs complete in order, each after a delay, and can
 * fail while a fault is active.
 */
import type {
  Disk,
  DiskBackground,
  DiskFile,
  Done,
  Reply,
  WriteOptions,
} from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { DiskError } from '@quorate/log/disk/memory-file'
import { callBlocking, CallsInFlight } from '@quorate/log/disk/background'
import { readFile } from '@quorate/log/disk/read-file'
import type { Part } from '../event-log.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { World } from '../world.ts'

/** The disk's current behaviour, which faults change. Times are virtual microseconds. */
export interface DiskConditions {
  writeMostUs: number
  syncLeastUs: number
  syncMostUs: number
  isSlow: boolean
  /** The chance that a write, or a sync, fails with EIO. */
  writeErrorChance: number
  syncErrorChance: number
  /** Writes beyond this capacity fail with ENOSPC. */
  capacityBytes: number
}

export const calmDisk: Readonly<DiskConditions> = {
  writeMostUs: 200,
  syncLeastUs: 20,
  syncMostUs: 4_000,
  isSlow: false,
  writeErrorChance: 0,
  syncErrorChance: 0,
  capacityBytes: Infinity,
}

/** The dataDir of every simulated server. */
export const dataDirectory = '/data'
/** The dataLogDir in the runs that have a separate one. It is on the same volume. */
export const separateLogDirectory = '/txlog'
/** Files move between the folders of each pair. A rename is atomic, so an fsync of either folder makes it durable. */
const linkedFolders = [dataDirectory, separateLogDirectory].map((root) => [
  `${root}/version-2`,
  `${root}/undo-1`,
])

/** An action that runs in place of an operation's completion, or just before it. */
interface Interruption {
  /** The number of operations until the action runs. */
  left: number
  /** Which operations count. */
  readonly counts: () => boolean
  readonly goesOn: boolean
  readonly action: () => void
}

export class SimulatedDisk implements Disk {
  readonly conditions: DiskConditions
  /** The server's dataLogDir. */
  readonly logDirectory: string
  /** Called when a directory's entries have become durable. */
  onDirectorySynced: ((directory: string) => void) | undefined
  /** A call takes effect when it completes. */
  readonly background: DiskBackground = {
    call: (call, done) => {
      const tracked = this.#calls.track(done)
      this.#host.after(
        this.#writeUs(),
        'input',
        'the call % on % ends',
        () => callBlocking(this, call, tracked),
        call[0],
        call[1],
      )
    },
    whenIdle: (done) => this.#calls.whenIdle(done),
  }
  #calls = new CallsInFlight()
  readonly #host: Host
  readonly #world: World
  readonly #random: Prng
  readonly #writeBackRandom: Prng
  #memory: MemoryDisk
  /** The disks of all replicas on this volume. */
  #volume: SimulatedDisk[] = [this]
  readonly #corruptByPath = new Map<string, Uint8Array>()
  #lastCompletionUs = 0
  readonly #interruptions = new Map<string, Interruption>()

  /** @param conditions pass another disk's conditions to make faults affect both disks */
  constructor(host: Host, world: World, conditions: DiskConditions = { ...calmDisk }) {
    this.conditions = conditions
    this.logDirectory = world.hasLogDirectory === true ? separateLogDirectory : dataDirectory
    this.#host = host
    this.#world = world
    this.#random = world.random.fork(`disk of ${host.name}`)
    this.#writeBackRandom = this.#random.fork('write-back')
    this.#memory = this.#newMemory()
  }

  /**
   * Runs `action` instead of completing the `count`-th operation from now for which `counts` is true. With `goesOn`, the operation
   * completes after the action. Replaces any interruption with the same name.
   */
  interruptAfter(
    name: string,
    {
      count,
      counts,
      goesOn = false,
    }: { readonly count: number; readonly counts: () => boolean; readonly goesOn?: boolean },
    action: () => void,
  ): void {
    this.#interruptions.set(name, { left: count, counts, goesOn, action })
  }

  /** Cancels {@link interruptAfter}. */
  interruptNothing(name: string): void {
    this.#interruptions.delete(name)
  }

  shareVolumeOf(other: SimulatedDisk): void {
    this.#volume = other.#volume
    this.#volume.push(this)
  }

  get othersBytes(): number {
    return this.#volume.reduce((sum, disk) => sum + (disk === this ? 0 : disk.usedBytes()), 0)
  }

  get freeBytes(): number {
    return this.#capacityBytes() === Infinity
      ? Infinity
      : Math.max(this.#capacityBytes() - this.usedBytes(), 0)
  }

  set freeBytes(bytes: number) {
    this.conditions.capacityBytes = this.usedBytes() + this.othersBytes + bytes
  }

  /** Counts a background call as in flight until the returned function has run. */
  track<T>(done: Reply<T>): Reply<T> {
    const calls = this.#calls
    const tracked = calls.track(done)
    return (...reply) => (calls === this.#calls ? tracked : done)(...reply)
  }

  /** The number of writes and fsyncs in flight. */
  get pendingCount(): number {
    return this.#memory.pendingCount
  }

  /** The disk is replaced by a new one. Its process must have ended. */
  wipe(): void {
    this.#memory = this.#newMemory()
  }

  /** Stores a small file durably and at once, like a blocking write with fsync and rename. */
  install(path: string, bytes: Uint8Array): void {
    this.#memory.install(path, bytes)
  }

  /** Like `install`, but takes as long as an fsync. If the process ends first, nothing is written. */
  replace(path: string, bytes: Uint8Array, done: Done): void {
    this.#afterSync(path, () => {
      this.install(path, bytes)
      done()
    })
  }

  /** Completes an operation of the key-value store, which does not queue behind the log. It can be interrupted like any other. */
  completeAfter(delayUs: number, what: string, complete: () => void): void {
    this.#host.after(delayUs, 'input', what, () => {
      if (!this.#isInterrupted()) complete()
    })
  }

  /** The file as a reader sees it; undefined when there is none. */
  contents(path: string): Uint8Array | undefined {
    return this.#memory.has(path) ? this.#memory.contents(path) : undefined
  }

  get paths(): readonly string[] {
    return this.#memory.paths
  }

  /** Removes a file durably and at once. */
  uninstall(path: string): void {
    this.#memory.remove(path)
    this.#syncDirectory(path.slice(0, path.lastIndexOf('/')))
  }

  /** Replaces a file with damaged contents. */
  corrupt(path: string, bytes: Uint8Array): void {
    this.uninstall(path)
    this.install(path, bytes)
    this.#corruptByPath.set(path, bytes)
  }

  /** Damage is evident in a snapshot that has lost its closing string, "/". */
  damageOf(path: string): 'hidden' | 'evident' | undefined {
    const bytes = this.#corruptByPath.get(path)
    if (bytes === undefined || !isEqual(bytes, this.contents(path) ?? bytes)) return undefined
    return bytes.subarray(-5).join() === '0,0,0,1,47' ? 'hidden' : 'evident'
  }

  has(path: string): boolean {
    return this.#memory.has(path)
  }

  sizeOf(path: string): number {
    return this.has(path) ? readFile(this.#memory, path, (file) => file.size()) : 0
  }

  usedBytes(): number {
    return this.#memory.usedBytes()
  }

  /** Simulates a power failure: data that was not fsynced is lost or torn. */
  losePower(): void {
    const before = this.#contents()
    this.#writeBackOneDirectory()
    this.#memory.crash()
    this.#forgetQueue()
    const after = this.#contents()
    for (const [path, bytes] of before) {
      const left = after.get(path)
      if (left === undefined || !isEqual(left, bytes)) {
        this.#world.faults.hit('disk.lost-write')
        this.#host.note(`the power failure lost writes to ${path}`)
      }
    }
  }

  /** Simulates a process exit: completed writes survive in the kernel's cache, and writes in flight may survive. */
  endProcess(): void {
    this.#memory.kill()
    this.#forgetQueue()
  }

  /** A call in the background that takes no time. */
  callAtOnce(...[call, done]: Parameters<DiskBackground['call']>): void {
    callBlocking(this.#memory, call, done)
  }

  openForRead(path: string): DiskFile {
    return this.#memory.openForRead(path)
  }

  openForWrite(path: string, options: WriteOptions): DiskFile {
    const file = this.#memory.openForWrite(path, options)
    return {
      size: () => file.size(),
      read: (target, start, end, position) => file.read(target, start, end, position),
      write: (source, start, end, position, done) => {
        file.write(source, start, end, position, (error) => {
          if (error instanceof DiskError && error.code === 'ENOSPC')
            this.#world.faults.hit('disk.full')
          done(error)
        })
        this.#complete(this.#writeUs(), '% bytes are written to %', end - start, path)
      },
      sync: (done) => {
        file.sync(done)
        if (this.conditions.isSlow) this.#world.faults.hit('disk.slow-sync')
        this.#complete(this.#syncUs(), '% is fsynced', path)
      },
      truncate: (size) => file.truncate(size),
      close: () => file.close(),
    }
  }

  /** Delays all later operations by up to this long. */
  stall(durationUs: number): void {
    this.#queue(durationUs)
  }

  list(directory: string): readonly string[] {
    return this.#memory.list(directory)
  }

  makeDirectory(path: string): void {
    this.#memory.makeDirectory(path)
  }

  rename(from: string, to: string): void {
    this.#memory.rename(from, to)
  }

  remove(path: string): void {
    this.#memory.remove(path)
  }

  syncNames(directory: string, done: Done): void {
    this.#afterSync(directory, () => {
      this.syncNamesNow(directory)
      done()
    })
  }

  syncNamesNow(directory: string): void {
    this.#syncDirectory(directory)
    this.onDirectorySynced?.(directory)
  }

  #syncDirectory(directory: string): void {
    for (const each of linkedFolders.find((pair) => pair.includes(directory)) ?? [directory])
      this.#memory.syncDirectory(each)
  }

  /** A crash keeps a prefix of all changes to names. Two directories have no common order, so either may be ahead of the other. */
  #writeBackOneDirectory(): void {
    if (this.logDirectory === dataDirectory || this.#writeBackRandom.chance(0.5)) return
    this.#syncDirectory(this.#writeBackRandom.pick(linkedFolders)[0]!)
  }

  #capacityBytes(): number {
    const { capacityBytes } = this.conditions
    return capacityBytes === Infinity ? Infinity : capacityBytes - this.othersBytes
  }

  #afterSync(path: string, synced: () => void): void {
    const complete = (): void => {
      if (!this.#isInterrupted()) synced()
    }
    this.#host.after(this.#queue(this.#syncUs()), 'input', '% is fsynced', complete, path)
  }

  /** Schedules one completion event per request, in request order, because the MemoryDisk completes requests in that order. */
  #complete(durationUs: number, what: string, a: Part, b?: Part): void {
    this.#host.after(this.#queue(durationUs), 'input', what, this.#completeNext, a, b)
  }

  #writeUs(): number {
    return this.#random.between(20, this.conditions.writeMostUs)
  }

  #syncUs(): number {
    return this.#random.between(this.conditions.syncLeastUs, this.conditions.syncMostUs)
  }

  /** @returns the delay from now until the operation completes */
  #queue(durationUs: number): number {
    const { nowUs } = this.#host
    this.#lastCompletionUs = Math.max(this.#lastCompletionUs, nowUs + durationUs)
    return this.#lastCompletionUs - nowUs
  }

  readonly #completeNext = (): void => {
    if (!this.#isInterrupted()) this.#memory.completeNext()
  }

  #isInterrupted(): boolean {
    for (const [name, interruption] of this.#interruptions) {
      if (!interruption.counts() || --interruption.left > 0) continue
      this.#interruptions.delete(name)
      interruption.action()
      return !interruption.goesOn
    }
    return false
  }

  #newMemory(): MemoryDisk {
    const { conditions } = this
    const capacityBytes = (): number => this.#capacityBytes()
    return new MemoryDisk({
      isQueued: true,
      random: () => this.#random.next(),
      failsWrite: () => this.#fails(conditions.writeErrorChance, 'disk.write-error'),
      failsSync: () => this.#fails(conditions.syncErrorChance, 'disk.sync-error'),
      // A getter, because a disk-full fault changes the capacity during the run.
      get capacityBytes() {
        return capacityBytes()
      },
    })
  }

  #fails(chance: number, kind: 'disk.write-error' | 'disk.sync-error'): boolean {
    if (chance === 0 || !this.#random.chance(chance)) return false
    this.#world.faults.hit(kind)
    this.#host.note(`the operation fails: ${kind}`)
    return true
  }

  #forgetQueue(): void {
    this.#calls = new CallsInFlight()
    this.#lastCompletionUs = 0
    this.#interruptions.clear()
  }

  #contents(): ReadonlyMap<string, Uint8Array> {
    return new Map(this.#memory.paths.map((path) => [path, this.#memory.contents(path)]))
  }
}

/** The code of the error's root cause. For a failed log, that is the disk's error code. */
export function codeOf(error: Error): string {
  const { cause } = error
  if (cause instanceof Error) return codeOf(cause)
  return 'code' in error && typeof error.code === 'string' ? error.code : error.name
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}
