export type TreeErrorCode =
  /** The snapshot is corrupt: a node's parent or ACL is missing, or a node appears twice. Restore another snapshot. */
  | 'TREE_CORRUPT'
  /** The RocksDB store lacks a record, or holds an invalid one. Restore the server from a checkpoint, a peer or a backup. */
  | 'TREE_STORE_CORRUPT'
  /** A newer release of Quorate wrote the store. Run that release, or use it to run `quorate convert --storage memory`. */
  | 'TREE_STORE_VERSION'
  /** A transaction is not newer than the last one applied, so the log and the state disagree. Restore the server from a peer or a backup. */
  | 'TREE_ZXID_ORDER'
  /** The paths and data of an in-memory tree exceed 64 GiB. Set `quorate.storage=rocksdb` and restart the server. */
  | 'TREE_TOO_LARGE'
  /** The store that holds the tree could not be read. Check the disk, then restart the server. */
  | 'TREE_STORE_FAILED'
  /** The data belongs to a partitioned ensemble, and this server is not configured for one. Set `quorate.partitions`, or merge the partitions first. */
  | 'TREE_PARTITIONED'

/** The tree's data is inconsistent. The server stops rather than serve wrong data. */
export class TreeError extends Error {
  override readonly name = 'TreeError'
  readonly code: TreeErrorCode
  constructor(code: TreeErrorCode, message: string) {
    super(message)
    this.code = code
  }
}

/** @param what a clause that describes the corruption */
export function storeCorruption(what: string): TreeError {
  return new TreeError(
    'TREE_STORE_CORRUPT',
    `The stored tree is corrupt: ${what}. Restore this server from a checkpoint, a peer or a backup.`,
  )
}
