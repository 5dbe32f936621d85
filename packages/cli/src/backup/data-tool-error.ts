import { CodedError } from '@quorate/data-tools/reporting'
import type { AdminErrorCode } from '@quorate/partition'
import type { MaintenanceErrorCode } from '@quorate/server'

/** Why `quorate backup`, `export`, `import`, `partitions`, `top`, `du`, `limits`, `transfer-leader` or `drain` failed. */
export type DataToolErrorCode =
  /** The output file exists. It is never overwritten: choose another name. */
  | 'OUTPUT_EXISTS'
  /** The output file cannot be written. Check its directory and the free disk space. */
  | 'OUTPUT_UNWRITABLE'
  /** The server cannot be reached, stopped answering, or ended the connection early. */
  | 'SERVER_UNREACHABLE'
  /** The server rejected the login, or requires one. */
  | 'LOGIN_FAILED'
  /** The server answers on its client port, but has no admin server that this machine can use. The message has the remedy. */
  | 'ADMIN_PORT_UNKNOWN'
  /** The admin server refused the snapshot. The message has its status and reason. */
  | 'SNAPSHOT_DENIED'
  /** A node is missing, or it or its ACL cannot be read with the given credentials. */
  | 'EXPORT_UNREADABLE'
  /** The subtree has more nodes than an export file may hold. Export it in parts, or take a backup. */
  | 'EXPORT_TOO_LARGE'
  /** The file is not a valid export. Nothing was written. */
  | 'IMPORT_FILE_INVALID'
  /** A node exists already. Choose another path with `--to`, or use `--existing`. */
  | 'IMPORT_NODE_EXISTS'
  /** The server refused a write or the connection was lost. Earlier nodes stay; repeat with `--existing overwrite`, or with `--existing skip` to keep existing values. */
  | 'IMPORT_INCOMPLETE'
  /** The ensemble does not have `quorate.partitions` set. */
  | 'PARTITION_NOT_ENABLED'
  /** The user lacks the READ permission on a node above the units for a list, or the ADMIN permission for a move. */
  | 'PARTITION_DENIED'
  /** The move has not finished within `--wait`. If it has begun, it continues. */
  | 'PARTITION_MOVE_TIMEOUT'
  /** The servers abandoned the move, for example because the unit was deleted or got a quota. */
  | 'PARTITION_MOVE_ABANDONED'
  /** The admin server did not accept a transfer, a drain or a reload, for example without an administrator's credentials. The message has its status and reason. */
  | 'MAINTENANCE_DENIED'
  /** The server still has clients or leads a group. It stays in the drain until `quorate drain --undo` or a restart. */
  | 'DRAIN_INCOMPLETE'
  /** The drain was undone, or the server was restarted, while the command waited. */
  | 'DRAIN_CANCELLED'
  /** The admin server did not accept a request of `top`, `du` or `limits`, and gave no code of its own. Check `--server`, and upgrade the server if it is older than the command. */
  | 'ADMIN_REQUEST_UNSUPPORTED'
  | AdminErrorCode
  | MaintenanceErrorCode

export class DataToolError extends CodedError<DataToolErrorCode> {
  override readonly name = 'DataToolError'

  constructor(code: DataToolErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause })
  }
}
