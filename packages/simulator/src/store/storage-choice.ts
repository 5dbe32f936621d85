/** Where the servers of a run keep their trees. */
import type { Prng } from '../prng.ts'

/** `mixed`: each server draws its mode, and sometimes switches it at a restart. */
export const storageChoices = ['memory', 'stored', 'mixed'] as const

export type StorageChoice = (typeof storageChoices)[number]

/** The settings for one incarnation of a server process. */
export interface StoreSettings {
  readonly cacheBytes: number
  readonly flushTxnCount: number
  /** The longest step of a write, a checkpoint or a switch of stores. */
  readonly writeMostUs: number
  readonly prefetchUsMax: number
}

/** No run has enough changes to fill this cache. */
export const ampleCacheBytes: number = 64 << 20

/** A cached node costs about 200 bytes, and most trees have a few hundred nodes. */
const cacheSizes = [1, 1_024, 1_024, 4_096, 32_768, ampleCacheBytes]

export function drawStoreSettings(random: Prng): StoreSettings {
  return {
    cacheBytes: random.pick(cacheSizes),
    flushTxnCount: random.pick([1, 10, 100]),
    // A fast store overtakes the log's fsync, and a slow one makes writes stall.
    writeMostUs: random.pick([200, 5_000, 5_000, 30_000]),
    prefetchUsMax: random.pick([50, 500, 3_000]),
  }
}
