/** A machine with a disk and a store that complete at once, and that dies instead of a chosen operation of either. */
import assert from 'node:assert/strict'
import type { Proposal } from '@quorate/consensus'
import { DiskError } from '@quorate/log'
import type { DiskHistoryOptions } from '@quorate/replica'
import { MemoryStoreDirectory, type StoreOperation } from '@quorate/tree'
import { DyingDisk, started, TestHistory } from './disk-history-fixture.ts'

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

  options(mode: 'stored' | 'memory' = 'stored'): Partial<DiskHistoryOptions> {
    const { directory, cacheBytes } = this
    return {
      store: { directory, cacheBytes, flushTxnCount: 4, migratesToMemory: mode === 'memory' },
      loadSliceBytes: 200,
      report: ({ code }) => this.codes.push(code),
      reported: ({ type }) => this.codes.push(type),
    }
  }

  start(mode?: 'stored' | 'memory'): TestHistory {
    return started(this.disk, this.options(mode))
  }

  /** Starts without expecting success. */
  attempt(mode?: 'stored' | 'memory'): TestHistory {
    const test = new TestHistory(this.disk, this.options(mode))
    test.history.start(() => {})
    return test
  }

  /** Returns the code of the error with which a start fails. */
  refusal(): unknown {
    const { failures } = this.attempt()
    assert.equal(failures.length, 1)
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
}

export function codeOf(error: Error | undefined): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code
}

/** Logs and applies each transaction as a term does. `acknowledged` follows each fsync. */
export function commit(
  { history, failures }: TestHistory,
  transactions: readonly Proposal[],
  acknowledged?: (transaction: Proposal) => void,
): void {
  for (const transaction of transactions) {
    history.append(transaction)
    history.sync(() => {
      acknowledged?.(transaction)
      if (failures.length > 0) return
      history.tree.apply(transaction.bytes, 0, transaction.bytes.length)
      history.maintainStore(true)
    })
  }
}

export function checkpoint({ history }: TestHistory): void {
  history.requestCheckpoint()
  history.maintainStore(true)
}
