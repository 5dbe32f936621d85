import { CodedError } from '../reporting.ts'

/** Why `quorate export` or `quorate import` failed. */
export type SubtreeErrorCode =
  /** A node is missing, or it or its ACL cannot be read with the given credentials. */
  | 'EXPORT_UNREADABLE'
  /** The subtree has too many nodes. Export it in parts, or take a backup. */
  | 'EXPORT_TOO_LARGE'
  /** The file is not a valid export. Nothing was written. */
  | 'IMPORT_FILE_INVALID'
  /** A node exists already. Choose another path with `--to`, or use `--existing`. */
  | 'IMPORT_NODE_EXISTS'
  /** A write or the connection failed, and imported nodes remain. Repeat with `--existing overwrite` or `--existing skip`. */
  | 'IMPORT_INCOMPLETE'
  /** The server stopped answering during an export. */
  | 'SERVER_UNREACHABLE'

export class SubtreeError extends CodedError<SubtreeErrorCode> {
  override readonly name = 'SubtreeError'

  constructor(code: SubtreeErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause })
  }
}
