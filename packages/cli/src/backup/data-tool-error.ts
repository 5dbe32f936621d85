import { CodedError } from '@quorate/protocol/platform/coded-error'
import type { AdminErrorCode } from '@quorate/partition/admin/admin-messages'
import type { MaintenanceErrorCode } from '@quorate/server/features/maintenance/maintenance-error'

/** Why `quorate backup`, `debug`, `export`, `import`, `partitions`, `top`, `du`, `limits`, `transfer-leader` or `drain` failed, or why a command cannot use a bucket. */
export type DataToolErrorCode =
  /** The output file exists. Choose another name. */
  | 'OUTPUT_EXISTS'
  /** The output file cannot be written. Check its directory and the free disk space. */
  | 'OUTPUT_UNWRITABLE'
  /** The location is not of the form `s3://BUCKET/PREFIX`. */
  | 'BUCKET_URL_INVALID'
  /** The object store is unreachable, or refused a request. */
  | 'BUCKET_REQUEST_FAILED'
  /** The bucket has nothing at that location. Check the prefix. */
  | 'BUCKET_PATH_MISSING'
  /** A server deleted this old backup during its download. Repeat the command. */
  | 'BUCKET_BACKUP_REMOVED'
  /** The server cannot be reached, stopped answering, or ended the connection early. */
  | 'SERVER_UNREACHABLE'
  /** The server rejected the login, or requires one. */
  | 'LOGIN_FAILED'
  /** The server answers, but its admin port is disabled, unknown, unreachable from here, or lacks HTTPS. */
  | 'ADMIN_PORT_UNKNOWN'
  /** The admin server refused the snapshot. */
  | 'SNAPSHOT_DENIED'
  /** `quorate.partitions` is not set. */
  | 'PARTITION_NOT_ENABLED'
  /** `quorate partitions list` needs READ on the ancestors of the units, and `move` needs an administrator. */
  | 'PARTITION_DENIED'
  /** The move has not finished within `--wait`. If it has begun, it continues. */
  | 'PARTITION_MOVE_TIMEOUT'
  /** The servers abandoned the move, for example because the unit was deleted or got a quota. */
  | 'PARTITION_MOVE_ABANDONED'
  /** The admin server did not accept a transfer, a drain or a reload, for example without an administrator's credentials. */
  | 'MAINTENANCE_DENIED'
  /** The server still has clients or leads a group, and keeps draining. */
  | 'DRAIN_INCOMPLETE'
  /** While `quorate drain` was waiting, someone ran `quorate drain --undo` or restarted the server. */
  | 'DRAIN_CANCELLED'
  | AdminErrorCode
  | MaintenanceErrorCode

export class DataToolError extends CodedError<DataToolErrorCode> {
  override readonly name = 'DataToolError'

  constructor(code: DataToolErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause })
  }
}
