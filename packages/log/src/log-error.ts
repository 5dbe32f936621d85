/** The ways in which the files on disk, or the disk itself, can be faulty. Callers match {@link LogError.code}. */
export type LogErrorCode =
  /**
   * A log file does not start with the magic "ZKLG". If it is not a transaction log, move it away. Otherwise restore it from a
   * backup or, in an ensemble, empty this server's data directories so that it resynchronises.
   */
  | 'LOG_BAD_HEADER'
  /**
   * A record's checksum, length or end marker is wrong, and durable records follow it. In an ensemble, empty this server's data
   * directories so that it resynchronises. On a standalone server, restore a backup, or keep the valid prefix with
   * `quorate log --recover` and accept the loss of the rest.
   */
  | 'LOG_DAMAGED'
  /** A record is intact but is not a valid transaction: it is too short, or its epoch is too large. Proceed as for `LOG_DAMAGED`. */
  | 'LOG_BAD_RECORD'
  /** A record has a transaction type that ZooKeeper 3.9 does not define. Start the version that wrote it. */
  | 'LOG_UNKNOWN_TYPE'
  /** A zxid is not greater than the one before it in the log. Proceed as for `LOG_DAMAGED`. */
  | 'LOG_ORDER'
  /**
   * Transactions are missing after the snapshot or between two log files. Restore the missing log file or, in an ensemble, empty
   * this server's data directories so that it resynchronises.
   */
  | 'LOG_HOLE'
  /** A log file other than the last is empty or ends in a broken record, and the next file does not continue it. Proceed as for `LOG_HOLE`. */
  | 'LOG_CUT'
  /** There are log files but no snapshot. Restore the snapshot or, if there never was one, start once with `snapshot.trust.empty=true`. */
  | 'LOG_WITHOUT_SNAPSHOT'
  /** A log file is in `dataDir` although `dataLogDir` is a different directory. Move it to `version-2` in `dataLogDir`. */
  | 'LOG_IN_SNAPSHOT_DIRECTORY'
  /** A snapshot is in `dataLogDir` although `dataDir` is a different directory. Move it to `version-2` in `dataDir`. */
  | 'SNAPSHOT_IN_LOG_DIRECTORY'
  /** The next log file already exists. Nothing was overwritten. Report this as a bug. */
  | 'LOG_FILE_EXISTS'
  /** A write or fsync of the log failed, so writes have stopped. Fix the disk error named in the message and restart the server. */
  | 'LOG_FAILED'
  /** The log was used after it was closed. This is a bug in the calling program. */
  | 'LOG_CLOSED'
  /** The log cannot be truncated to a zxid that is older than all it holds. A follower asks its leader for a snapshot instead. */
  | 'LOG_TRUNCATE_IMPOSSIBLE'
  /** A snapshot's header, a length in it or its end is wrong. Delete it if an older snapshot and all later logs are present. */
  | 'SNAPSHOT_DAMAGED'
  /** A snapshot's Adler-32 checksum does not match its contents. Proceed as for `SNAPSHOT_DAMAGED`. */
  | 'SNAPSHOT_SEAL'
  /** A snapshot's contents are inconsistent, for example a node has no parent. Proceed as for `SNAPSHOT_DAMAGED`. */
  | 'SNAPSHOT_REFUSED'
  /** A compressed snapshot cannot be decompressed, or the calling program supplied no decompressor. Proceed as for `SNAPSHOT_DAMAGED`. */
  | 'SNAPSHOT_COMPRESSION'
  /** A snapshot was cancelled while being written, because its history is about to be replaced. No action is needed. */
  | 'SNAPSHOT_REVOKED'
  /**
   * No snapshot can be loaded, or the logs do not reach from an older snapshot to the damaged newest one. Restore the newest
   * snapshot from a backup or, in an ensemble, empty this server's data directories so that it resynchronises.
   */
  | 'SNAPSHOT_NONE_USABLE'
  /** An epoch file does not hold a decimal number. Write the epoch of the last zxid into it, if you know it. */
  | 'EPOCH_FILE_BAD'
  /**
   * `acceptedEpoch` is less than `currentEpoch`. Restore both files from the same backup, or empty this server's data directories
   * so that it resynchronises.
   */
  | 'EPOCH_ORDER'
  /** The snapshot that the leader sent is malformed. Nothing was changed on this server. Check the leader's log. */
  | 'STATE_STREAM_BAD'
  /**
   * The directory keeps its tree in a store. Set `quorate.storage=rocksdb`, or run `quorate convert --storage memory`. If the server
   * stopped while it installed a store from its leader, start it once.
   */
  | 'STORE_REQUIRED'
  /** The store cannot be opened, read or written. No acknowledged write is lost. Free disk space or fix the disk error, and restart. */
  | 'STORE_FAILED'
  /** The store and all of its checkpoints are damaged. Restore a backup. A member of an ensemble gets the data from its leader instead. */
  | 'STORE_UNUSABLE'
  /** The store has transactions that the log lacks, so log files are missing. Check `dataLogDir`, then proceed as for `LOG_HOLE`. */
  | 'STORE_AHEAD_OF_LOG'
  /** The file `partitions.json` is damaged, or was written by a later release. Copy it from another member, or upgrade the server. */
  | 'PARTITION_MARKER_BAD'

export interface LogErrorPlace {
  readonly file?: string
  /** Bytes from the start of the file (of the decompressed stream for a compressed snapshot). */
  readonly offset?: number
  readonly cause?: unknown
}

/** A failure of the files or the disk. The message says what was found, what was expected and what to do. */
export class LogError extends Error {
  override readonly name = 'LogError'
  readonly code: LogErrorCode
  readonly file: string | undefined
  readonly offset: number | undefined

  constructor(code: LogErrorCode, message: string, place: LogErrorPlace = {}) {
    const where = place.file === undefined ? '' : `${place.file}${at(place.offset)}: `
    super(where + message, place.cause === undefined ? undefined : { cause: place.cause })
    this.code = code
    this.file = place.file
    this.offset = place.offset
  }
}

/** Converts a thrown value to an Error. Code outside this package may throw anything. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown))
}

function at(offset: number | undefined): string {
  return offset === undefined ? '' : ` at byte ${offset}`
}
