/** Replaces RocksDB with a store in memory, which fails and crashes together with the server's disk. */
import { DiskError } from '@quorate/log/disk/memory-file'
import type { MachineStores } from '@quorate/server/storage/tree-stores'
import type { StoreOperation } from '@quorate/tree/stored/ports/memory-store'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import { afterRealTurn } from '../real-turn.ts'
import type { DiskFaults, DiskMount } from './faulty-disk.ts'

const reads: ReadonlySet<StoreOperation> = new Set(['get', 'scan', 'prefetch', 'openCheckpoint'])

export class FaultyStores {
  readonly #faults: DiskFaults
  #mount: DiskMount | undefined
  readonly #directory = new MemoryStoreDirectory({
    // Writes complete at once, because a crash drops pending callbacks and a killed server must still be able to stop.
    defer: (step, operation) => (operation === 'prefetch' ? afterRealTurn(step) : step()),
    fault: (operation) => this.#faultOf(operation),
  })

  constructor(faults: DiskFaults) {
    this.#faults = faults
  }

  open(mount: DiskMount): MachineStores {
    this.#mount = mount
    const directory = this.#directory
    return {
      directory,
      checkAvailable() {},
      hasFiles: () => directory.hasStore(),
      measureDiskBytes: () => Promise.resolve(0),
      compact: () => Promise.resolve(),
      isDeleted: () => Promise.resolve(false),
      close: () => Promise.resolve(this.crash()),
    }
  }

  /** Closes the stores and discards what was not durable. */
  crash(): void {
    this.#directory.crash()
  }

  #faultOf(operation: StoreOperation): Error | undefined {
    if (this.#mount?.isOver === true) return new DiskError('EIO', 'The test killed the server.')
    const { failure } = this.#faults
    if (failure === undefined || reads.has(operation)) return undefined
    return new DiskError(failure, 'The test made the disk fail.')
  }
}
