/** Divides `quorate.storage.cacheMb` between the tree's cache and RocksDB. */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { loadBinding } from './binding.ts'

export interface MemoryShares {
  /** For cached znodes, including those that are not yet written. */
  readonly treeBytes: number
  /** For RocksDB's write buffers, indexes, filters and block cache. */
  readonly storeBytes: number
  /** The size of one write buffer. */
  readonly writeBufferBytes: number
}

/** The default of `quorate.storage.cacheMb`. */
export const defaultBudgetBytes: number = 256 * 1_048_576
const writeBufferBytesMax = 64 * 1_048_576
const blockCacheBytesMin = 262_144

export function memorySharesOf(budgetBytes: number): MemoryShares {
  const storeBytes = Math.floor((budgetBytes * 3) / 8)
  const writeBufferBytes = Math.min(Math.floor(budgetBytes / 16), writeBufferBytesMax)
  return { treeBytes: budgetBytes - storeBytes, storeBytes, writeBufferBytes }
}

/** The key of a counter that all threads share: the size of the process's one block cache, summed over its databases. */
const totalKey = 'quorate.blockCacheBytes'
const total =
  (getEnvironmentData(totalKey) as BigInt64Array | undefined) ??
  new BigInt64Array(new SharedArrayBuffer(8))
setEnvironmentData(totalKey, total)
/** The block cache bytes that each database of this thread has added to the total. */
const claimedBytesByOwner = new WeakMap<object, number>()

/** Grows the block cache by the store's budget minus its write buffers and `indexBytes`. @returns the bytes added for `owner` */
export function claimBlockCache(owner: object, shares: MemoryShares, indexBytes: number): number {
  const unusedBytes = shares.storeBytes - 3 * shares.writeBufferBytes - indexBytes
  const claimedBytes = Math.max(blockCacheBytesMin, unusedBytes)
  setClaim(owner, claimedBytes)
  return claimedBytes
}

export function releaseBlockCache(owner: object): void {
  setClaim(owner, 0)
}

function setClaim(owner: object, bytes: number): void {
  Atomics.add(total, 0, BigInt(bytes - (claimedBytesByOwner.get(owner) ?? 0)))
  claimedBytesByOwner.set(owner, bytes)
  // Repeat until the total is stable, because this thread may overwrite a newer total that another thread has just applied.
  for (let applied; applied !== Atomics.load(total, 0);) {
    applied = Atomics.load(total, 0)
    loadBinding().RocksDatabase.config({
      blockCacheSize: Math.max(blockCacheBytesMin, Number(applied)),
      // Each database has one writer, which needs no pool of commit locks.
      commitThreads: 1,
      occValidation: 'serial',
    })
  }
}
