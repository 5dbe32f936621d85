import { CodedError } from '@quorate/protocol/platform/coded-error'

export type TreeErrorCode =
  /** A node is duplicated, or lacks its parent or ACL. Restore another snapshot. */
  | 'TREE_CORRUPT'
  /** A RocksDB record is missing or invalid. Restore from a checkpoint, peer or backup. */
  | 'TREE_STORE_CORRUPT'
  /** A newer release of Quorate wrote the store. Run that release, or use it to run `quorate convert --storage memory`. */
  | 'TREE_STORE_VERSION'
  /** A transaction is not newer than the last one applied. Restore from a peer or backup. */
  | 'TREE_ZXID_ORDER'
  /** The paths and data of an in-memory tree exceed 64 GiB. Set `quorate.storage=rocksdb` and restart the server. */
  | 'TREE_TOO_LARGE'
  /** The store cannot be read. Check the disk and restart. */
  | 'TREE_STORE_FAILED'
  /** An unpartitioned server has partitioned data. Set `quorate.partitions`, or merge the partitions first. */
  | 'TREE_PARTITIONED'

/** The tree's data is inconsistent. The server stops rather than serve wrong data. */
export class TreeError extends CodedError<TreeErrorCode> {
  override readonly name = 'TreeError'
}

/** @param what a clause that describes the corruption */
export function storeCorruption(what: string): TreeError {
  return new TreeError(
    'TREE_STORE_CORRUPT',
    `The stored tree is corrupt: ${what}. Restore this server from a checkpoint, a peer or a backup.`,
  )
}
