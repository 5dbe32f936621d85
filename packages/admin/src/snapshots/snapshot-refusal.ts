/** Why a snapshot or a restore over HTTP is refused. */
import { HttpError, type HttpErrorOptions } from '../http-error.ts'

/** The errors of `/commands/snapshot` and `/commands/restore`. */
export type SnapshotCommandErrorCode =
  /** 400: the uploaded file is not a complete, consistent snapshot, or needs a setting that this server lacks. Nothing was changed. */
  | 'UPLOAD_UNUSABLE'
  /** 405: `snapshot` takes GET, and `restore`, `merge` and `cancel_merge` take POST. */
  | 'WRONG_METHOD'
  /** 409: the server is partitioned or in an ensemble. Stop all members, and use `quorate restore`. */
  | 'RESTORE_OFFLINE_ONLY'
  /** 409: `merge` and `cancel_merge` need a server with `quorate.partitions`. */
  | 'NOT_PARTITIONED'
  /** 413: the upload needs more than a third of the free disk space. */
  | 'UPLOAD_TOO_LARGE'
  /** 429: the command is running, or has succeeded within `admin.rateLimiterIntervalInMS`. */
  | 'COMMAND_TOO_SOON'
  /** 500: the snapshot could not be written. A download is then sent from memory, unless the files of a RocksDB store have been deleted. */
  | 'SNAPSHOT_NOT_WRITTEN'
  /** 503: `admin.snapshot.enabled` or `admin.restore.enabled` is false. */
  | 'COMMAND_DISABLED'
  /** 503: the member has no leader, or its disk is full. Use another member. */
  | 'SNAPSHOT_UNAVAILABLE'

const statusByCode: Readonly<Record<SnapshotCommandErrorCode, number>> = {
  UPLOAD_UNUSABLE: 400,
  WRONG_METHOD: 405,
  RESTORE_OFFLINE_ONLY: 409,
  NOT_PARTITIONED: 409,
  UPLOAD_TOO_LARGE: 413,
  COMMAND_TOO_SOON: 429,
  SNAPSHOT_NOT_WRITTEN: 500,
  COMMAND_DISABLED: 503,
  SNAPSHOT_UNAVAILABLE: 503,
}

export function refusal(
  code: SnapshotCommandErrorCode,
  message: string,
  options: HttpErrorOptions = {},
): HttpError {
  return new HttpError(statusByCode[code], code, message, options)
}
