/** The ways in which the files on disk, or the disk itself, can be faulty. Callers match {@link LogError.code}. */
import { CodedError } from '@quorate/protocol/platform/coded-error'
export type LogErrorCode =
  /** A log file lacks the magic "ZKLG". Move it away if it is not a log, or proceed as for `LOG_HOLE`. */
  | 'LOG_BAD_HEADER'
  /**
   * A record that was durable is corrupt. A member repairs itself from a quorum of its peers. Without a quorum, put back an intact copy
   * of the file, restore a backup, or run `quorate accept-loss`.
   */
  | 'LOG_DAMAGED'
  /** The transaction log's directory or a stored epoch has been lost, or a repair is unfinished. Proceed as for `LOG_HOLE`. */
  | 'DATA_DAMAGED'
  /** An intact record is too short, or its epoch is too large. Proceed as for `LOG_DAMAGED`. */
  | 'LOG_BAD_RECORD'
  /** A record has a transaction type that ZooKeeper 3.9 does not define. Start the version that wrote it. */
  | 'LOG_UNKNOWN_TYPE'
  /** The log's zxids do not increase. Proceed as for `LOG_DAMAGED`. */
  | 'LOG_ORDER'
  /** Transactions are missing from the log. Check `dataLogDir` and its volume, then proceed as for `LOG_DAMAGED`. */
  | 'LOG_HOLE'
  /** A log file is empty or ends within a record, and the next file does not continue it. Proceed as for `LOG_HOLE`. */
  | 'LOG_CUT'
  /** There are log files but no snapshot. Restore the snapshot or, if there never was one, start once with `snapshot.trust.empty=true`. */
  | 'LOG_WITHOUT_SNAPSHOT'
  /** A log file is in `dataDir`. Move it to `dataLogDir/version-2`. */
  | 'LOG_IN_SNAPSHOT_DIRECTORY'
  /** A snapshot is in `dataLogDir`. Move it to `dataDir/version-2`. */
  | 'SNAPSHOT_IN_LOG_DIRECTORY'
  /** The next log file already exists. Nothing was overwritten. Report this as a bug. */
  | 'LOG_FILE_EXISTS'
  /** Writes have stopped after a failed log write or fsync. Fix the disk and restart. */
  | 'LOG_FAILED'
  /** The calling program wrongly used a closed log. */
  | 'LOG_CLOSED'
  /** The log does not reach back to the zxid to which it must be truncated. A follower requests a snapshot instead. */
  | 'LOG_TRUNCATE_IMPOSSIBLE'
  /** A snapshot is malformed. A server uses an older snapshot if all later logs are present. */
  | 'SNAPSHOT_DAMAGED'
  /** A snapshot's Adler-32 checksum is wrong. Proceed as for `SNAPSHOT_DAMAGED`. */
  | 'SNAPSHOT_SEAL'
  /** A snapshot's contents are inconsistent, for example a node has no parent. Proceed as for `SNAPSHOT_DAMAGED`. */
  | 'SNAPSHOT_REFUSED'
  /** Decompression failed, or no decompressor was supplied. Proceed as for `SNAPSHOT_DAMAGED`. */
  | 'SNAPSHOT_COMPRESSION'
  /** A snapshot was cancelled, because the server's data is being replaced. This is harmless. */
  | 'SNAPSHOT_REVOKED'
  /** No snapshot loads, or the newest is damaged and the logs cannot replace it. Proceed as for `LOG_DAMAGED`. */
  | 'SNAPSHOT_NONE_USABLE'
  /** An epoch file does not hold a decimal number. Proceed as for `LOG_DAMAGED`. */
  | 'EPOCH_FILE_BAD'
  /** `acceptedEpoch` is below `currentEpoch`. Proceed as for `LOG_DAMAGED`. */
  | 'EPOCH_ORDER'
  /** The leader's snapshot is malformed, and was not installed. Check the leader's log. */
  | 'STATE_STREAM_BAD'
  /**
   * The data directory is in RocksDB format. Set `quorate.storage=rocksdb`, or run `quorate convert --storage memory`.
   */
  | 'STORE_REQUIRED'
  /** The store cannot be opened, read or written. No acknowledged write is lost. Free disk space or fix the disk error, and restart. */
  | 'STORE_FAILED'
  /** The store and all checkpoints are damaged. Restore a backup; an ensemble member resynchronises instead. */
  | 'STORE_UNUSABLE'
  /** The store has transactions that the log lacks. Check `dataLogDir`, then proceed as for `LOG_HOLE`. */
  | 'STORE_AHEAD_OF_LOG'
  /** `partitions.json` is damaged or from a later release. Copy another member's, or upgrade. */
  | 'PARTITION_MARKER_BAD'

export interface LogErrorPlace {
  readonly file?: string
  /** Bytes from the start of the file (of the decompressed stream for a compressed snapshot). */
  readonly offset?: number
  readonly cause?: unknown
}

/** A failure of the files or the disk. The message says what was found, what was expected and what to do. */
export class LogError extends CodedError<LogErrorCode> {
  override readonly name = 'LogError'
  readonly file: string | undefined
  readonly offset: number | undefined

  constructor(code: LogErrorCode, message: string, place: LogErrorPlace = {}) {
    const where = place.file === undefined ? '' : `${place.file}${at(place.offset)}: `
    super(code, where + message, place.cause === undefined ? undefined : { cause: place.cause })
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
