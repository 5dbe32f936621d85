/**
 * A server's key-value store in virtual time. It completes operations after delays that are independent of the log's, fails with the disk,
 * loses unflushed batches in a crash, and reports each new state to the checkers.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { readTreeRecord } from '@quorate/tree/stored/format/tree-record'
import type {
  KeyValueStore,
  KeyValueView,
  StoreDone,
} from '@quorate/tree/stored/ports/key-value-store'
import type { StoreOperation } from '@quorate/tree/stored/ports/memory-store'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import type { ImportedFiles, StoreDirectory } from '@quorate/tree/stored/ports/store-directory'
import type { SimulatedDisk } from '../disk/simulated-disk.ts'
import type { StoreChanged } from '../history/store-observation.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { World } from '../world.ts'
import { ampleCacheBytes, type StoreSettings } from './storage-choice.ts'

export interface StoreParts {
  readonly world: World
  readonly host: Host
  readonly disk: SimulatedDisk
  readonly random: Prng
  readonly settings: () => StoreSettings
}

/** A write of the store fails if the disk has less free space than this. */
const writeBytes = 2_048
const reads: ReadonlySet<StoreOperation> = new Set(['get', 'scan', 'prefetch', 'readFile'])
const writes: ReadonlySet<StoreOperation> = new Set([
  'write',
  'checkpoint',
  'exportFiles',
  'writeFile',
])

export class InjectedReadError extends Error {
  readonly code = 'EIO'
}

export class SimulatedStore implements StoreDirectory {
  /** The chance that a read fails with EIO. */
  readErrorChance = 0
  readonly #parts: StoreParts
  readonly #memory = new MemoryStoreDirectory({
    defer: (step, operation) => this.#defer(step, operation),
    fault: (operation) => this.#fault(operation),
  })
  /** The current store, as this process has opened it. */
  #current: KeyValueStore | undefined
  /** The store that is about to replace it. */
  #next: KeyValueStore | undefined
  #storedZxid: Zxid | undefined
  #isDamaged = false
  readonly #damagedCheckpoints = new Set<Zxid>()
  #isInspected = false
  #pendingWriteSteps = 0
  #hasFailedRead = false

  constructor(parts: StoreParts) {
    this.#parts = parts
  }

  /** Whether a write, a checkpoint or a switch of stores is in flight. */
  get isWriting(): boolean {
    return this.#pendingWriteSteps > 0
  }

  /** Whether a read error was injected into the present process. */
  get hasFailedRead(): boolean {
    return this.#hasFailedRead
  }

  crash(): void {
    this.#hasFailedRead = false
    if (this.isWriting) this.#count('interrupted write')
    this.#memory.crash()
    this.#current = this.#next = undefined
    this.#pendingWriteSteps = 0
  }

  /** Makes the closed store and its newest checkpoints unreadable. */
  damage(checkpointCount: number): void {
    this.#isDamaged = true
    for (const zxid of this.listCheckpoints().slice(0, checkpointCount))
      this.#damagedCheckpoints.add(zxid)
  }

  get isDamaged(): boolean {
    return this.#isDamaged
  }

  /** Runs the simulator's own reads, which never fail. */
  inspect<T>(read: () => T): T {
    this.#isInspected = true
    try {
      return read()
    } finally {
      this.#isInspected = false
    }
  }

  hasStore(): boolean {
    return this.#memory.hasStore()
  }

  open(): KeyValueStore | undefined {
    if (this.#isDamaged) throw this.#corruption('store')
    this.#current = this.#memory.open()
    this.#report('opened')
    return this.#current
  }

  create(): KeyValueStore {
    return this.#memory.create()
  }

  get fileFormat(): string {
    return this.#memory.fileFormat
  }

  importFiles(): ImportedFiles {
    this.#count('import')
    return this.#memory.importFiles()
  }

  replace(store: KeyValueStore, done: StoreDone): void {
    this.#next = store
    this.#memory.replace(store, done)
  }

  remove(done: StoreDone): void {
    this.#memory.remove(done)
  }

  listCheckpoints(): Zxid[] {
    return this.#memory.listCheckpoints()
  }

  openCheckpoint(zxid: Zxid): KeyValueView {
    if (this.#damagedCheckpoints.has(zxid)) throw this.#corruption('checkpoint')
    return this.#memory.openCheckpoint(zxid)
  }

  restoreCheckpoint(zxid: Zxid, done: StoreDone): void {
    // Until the copy is known to be complete, a crash leaves a store that cannot be opened.
    this.#isDamaged = true
    this.#memory.restoreCheckpoint(zxid, (error) => {
      if (error === undefined) this.#isDamaged = this.#damagedCheckpoints.has(zxid)
      done(error)
    })
  }

  removeCheckpoint(zxid: Zxid): void {
    this.#damagedCheckpoints.delete(zxid)
    this.#memory.removeCheckpoint(zxid)
  }

  #defer(step: () => void, operation: StoreOperation): void {
    const { host, disk, random, settings } = this.#parts
    const { prefetchUsMax, writeMostUs } = settings()
    if (operation === 'prefetch') {
      host.after(random.between(10, prefetchUsMax), 'input', 'its store prefetches', step)
      return
    }
    this.#pendingWriteSteps++
    disk.completeAfter(random.between(20, writeMostUs), `its store proceeds: ${operation}`, () => {
      this.#pendingWriteSteps--
      step()
      if (operation === 'write') this.#report('flushed')
    })
  }

  /** The store calls this immediately before an operation takes effect. */
  #fault(operation: StoreOperation): Error | undefined {
    if (this.#isInspected) return undefined
    const { disk, random } = this.#parts
    const { writeErrorChance } = disk.conditions
    if (reads.has(operation) && this.readErrorChance > 0 && random.chance(this.readErrorChance)) {
      this.#hasFailedRead = true
      return new InjectedReadError(this.#failure('read error', 'EIO').message)
    }
    if (writes.has(operation) && writeErrorChance > 0 && random.chance(writeErrorChance))
      return this.#failure('write error', 'EIO')
    if (writes.has(operation) && disk.freeBytes < writeBytes)
      return this.#failure('full disk', 'ENOSPC')
    this.#takesEffect(operation)
    return undefined
  }

  #takesEffect(operation: StoreOperation): void {
    if (operation === 'checkpoint') this.#report('checkpointed')
    if (operation === 'checkpoint' || operation === 'restoreCheckpoint') this.#count(operation)
    if (operation !== 'replace' && operation !== 'remove') return
    this.#count(operation)
    this.#current = operation === 'replace' ? this.#next : undefined
    this.#isDamaged = false
    this.#damagedCheckpoints.clear()
    if (operation === 'replace') return this.#report('replaced')
    const server = this.#parts.host.name
    this.#parts.world.observe({
      type: 'storeChanged',
      server,
      cause: 'removed',
      zxid: 0,
      mayOverflow: false,
    })
  }

  #report(cause: StoreChanged['cause']): void {
    const store = this.#current
    if (store === undefined || !isOpen(store)) return
    const { zxid, digest } = this.inspect(() => readTreeRecord(store))
    const before = this.#storedZxid
    this.#storedZxid = zxid
    if (cause === 'flushed' && zxid === before) return
    if (cause === 'flushed') this.#count('flush')
    const { world, host, settings } = this.#parts
    const server = host.name
    host.note('its store holds %: %', zxid, cause)
    const mayOverflow = settings().cacheBytes < ampleCacheBytes
    world.observe({ type: 'storeChanged', server, cause, zxid, mayOverflow })
    world.observe({ type: 'digest', server, zxid, digest: `${digest.high}:${digest.low}` })
  }

  #failure(kind: string, code: string): Error {
    this.#count(kind)
    this.#parts.host.note('an operation of its store fails: %', kind)
    return Object.assign(new Error(`${code}: ${kind} in the store`), { code })
  }

  #corruption(what: string): Error {
    this.#count(`damaged ${what}`)
    return new Error(`Corruption: the ${what} has a bad checksum`)
  }

  #count(kind: string): void {
    this.#parts.world.reported(`STORE ${kind}`)
  }
}

function isOpen(store: KeyValueStore): boolean {
  return 'isOpen' in store && store.isOpen === true
}
