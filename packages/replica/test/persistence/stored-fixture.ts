/** A machine with a disk and a store that complete at once, and that dies instead of a chosen operation of either. */
import assert from 'node:assert/strict'
import type { StateImage } from '@quorate/consensus/engine/engine-ports'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { DiskError } from '@quorate/log/disk/memory-file'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedgerOptions } from '../../src/persistence/disk-ledger-options.ts'
import type { KeyValueStore } from '@quorate/tree/stored/ports/key-value-store'
import type { StoreOperation } from '@quorate/tree/stored/ports/memory-store'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import { DyingDisk, started, TestLedger } from './disk-ledger-fixture.ts'

const reads: readonly StoreOperation[] = ['open', 'get', 'scan', 'prefetch', 'openCheckpoint']

export class StoredMachine {
  readonly disk: DyingDisk = new DyingDisk()
  readonly directory: MemoryStoreDirectory = new MemoryStoreDirectory({
    fault: (operation) => {
      if (!reads.includes(operation) && --this.disk.left < 0)
        return new DiskError('EIO', 'the machine is dead')
      return this.fault?.(operation)
    },
    defer: (step) => (this.held === undefined ? step() : this.held.push(step)),
  })
  fault: ((operation: StoreOperation) => Error | undefined) | undefined
  /** While this is set, the steps of the store's asynchronous operations are queued here. */
  held: (() => void)[] | undefined
  /** The default holds no node at all, so every change is too much for it. */
  cacheBytes = 1
  codes: string[] = []
  readonly #open = new Set<object>()

  constructor() {
    const { directory } = this
    const plain = MemoryStoreDirectory.prototype
    directory.open = () => this.#trackStore(plain.open.call(directory))
    directory.create = () => this.#trackStore(plain.create.call(directory))!
    directory.openCheckpoint = (zxid) => this.#track(plain.openCheckpoint.call(directory, zxid))
    directory.importFiles = () => {
      const files = plain.importFiles.call(directory)
      this.#open.add(files)
      const discard = (): void => void this.#open.delete(files)
      const open: typeof files.open = (done) =>
        files.open((error, store) => {
          if (store !== undefined) discard()
          done(error, this.#trackStore(store))
        })
      return { ...files, open, discard }
    }
  }

  /** Stores, checkpoints, and exported or imported files. */
  get openCount(): number {
    return this.#open.size
  }

  options(mode: 'stored' | 'memory' = 'stored'): Partial<DiskLedgerOptions> {
    const { directory, cacheBytes } = this
    return {
      store: { directory, cacheBytes, flushTxnCount: 4, migratesToMemory: mode === 'memory' },
      // Preallocation is slow in memory.
      logOptions: { preallocateBytes: 0 },
      loadSliceBytes: 200,
      report: ({ code }) => this.codes.push(code),
      reported: ({ type }) => this.codes.push(type),
    }
  }

  start(mode?: 'stored' | 'memory'): TestLedger {
    const test = started(this.disk, this.options(mode))
    assert.equal(this.openCount, mode === 'memory' ? 0 : 1)
    return test
  }

  /** Starts without expecting success. */
  attempt(mode?: 'stored' | 'memory'): TestLedger {
    const test = new TestLedger(this.disk, this.options(mode))
    test.ledger.start(() => {})
    return test
  }

  /** Returns the code of the error with which a start fails. */
  refusal(): unknown {
    const { failures } = this.attempt()
    assert.deepEqual([failures.length, this.openCount, this.disk.openCount], [1, 0, 0])
    return codeOf(failures[0])
  }

  crash(): void {
    this.disk.crash()
    this.directory.crash()
    this.disk.left = Infinity
    this.held = undefined
    this.codes = []
  }

  release(): void {
    const steps = this.held ?? []
    this.held = undefined
    for (const step of steps) step()
  }

  #trackStore(store: KeyValueStore | undefined): KeyValueStore | undefined {
    if (store === undefined) return undefined
    const exportFiles = store.exportFiles.bind(store)
    store.exportFiles = (done) =>
      exportFiles((error, files) => done(error, files && this.#track(files)))
    return this.#track(store)
  }

  #track<T extends { close(): void }>(resource: T): T {
    const close = resource.close.bind(resource)
    this.#open.add(resource)
    resource.close = () => {
      this.#open.delete(resource)
      close()
    }
    return resource
  }
}

export function codeOf(error: Error | undefined): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code
}

/** Logs and applies each transaction as a term does. `acknowledged` follows each fsync. */
export function commit(
  { ledger, failures }: TestLedger,
  transactions: readonly Proposal[],
  acknowledged?: (transaction: Proposal) => void,
): void {
  for (const transaction of transactions) {
    ledger.append(transaction)
    ledger.sync(() => {
      acknowledged?.(transaction)
      if (failures.length > 0) return
      ledger.tree.apply(transaction.bytes, 0, transaction.bytes.length)
      ledger.maintainStore(true)
    })
  }
}

export function drain(image: StateImage): Uint8Array {
  const writer = new JuteWriter()
  while (image.writeNext(writer, 100));
  image.close()
  writer.writeString('BenWasHere')
  return writer.copy()
}

/** The stream of a server with these transactions. Unless their number is a multiple of 4, its store lacks the last ones. */
export function filesOf(transactions: readonly Proposal[]): Uint8Array {
  const machine = new StoredMachine()
  machine.cacheBytes = 1 << 20
  const test = machine.start()
  commit(test, transactions)
  let stream!: Uint8Array
  test.ledger.openFileImage((image) => (stream = drain(image)))
  return stream
}

/** @returns the code of the refusal, or `installed` */
export function copy({ ledger }: TestLedger, stream: Uint8Array, count: number): unknown {
  const receiver = ledger.receiveState(makeZxid(1, count))
  let outcome: unknown
  try {
    assert.equal(receiver.push(stream, 0, stream.length), stream.length)
  } catch (error) {
    return codeOf(error as Error)
  }
  receiver.install((refusal) => (outcome = refusal === undefined ? 'installed' : codeOf(refusal)))
  return outcome
}

/** Fails the first `count` operations of one kind. */
export function failing(
  kind: StoreOperation,
  count: number,
  code: 'EIO' | 'ENOSPC' | 'ENOENT' | 'EACCES' = 'EIO',
) {
  return (operation: StoreOperation): Error | undefined =>
    operation === kind && count-- > 0 ? new DiskError(code, 'injected') : undefined
}

export function checkpoint({ ledger }: TestLedger): void {
  ledger.requestCheckpoint()
  ledger.maintainStore(true)
}
