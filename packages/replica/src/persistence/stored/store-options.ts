import type { StoreStatistics } from '@quorate/tree/stored/ports/key-value-store'
import type { StoreDirectory } from '@quorate/tree/stored/ports/store-directory'
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** Keeps the tree in a key-value store. Like disk callbacks, the store's callbacks must not overlap other calls into the replica. */
export interface StoreOptions {
  readonly directory: StoreDirectory
  /** The budget for cached and modified nodes. It does not cover the store's own memory. */
  readonly cacheBytes: number
  /** Converts a stored directory back to snapshots, removes the store, and then keeps the tree in memory. Default false. */
  readonly migratesToMemory?: boolean | undefined
  /** Transactions after which the store is flushed, at the latest at the next half tick. This bounds the replay at startup. Default 20,000. */
  readonly flushTxnCount?: number | undefined
}

/** The counters start at zero with each replica. */
export interface StoreStatus extends StoreStatistics {
  /** The last transaction in the store. */
  readonly storedZxid: Zxid
  readonly flushCount: number
  readonly flushedBytes: number
  readonly checkpointCount: number
  /** How often an fsync was acknowledged late, because too many modified nodes were waiting for the store. */
  readonly stallCount: number
}
