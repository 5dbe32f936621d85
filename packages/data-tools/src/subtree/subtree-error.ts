import { CodedError } from '../reporting.ts'

/** Why `quorate export`, `quorate import` or `quorate apply` failed. */
export type SubtreeErrorCode =
  /** A node is missing, or it or its ACL cannot be read with the given credentials. */
  | 'EXPORT_UNREADABLE'
  /** The subtree has too many nodes. Export it in parts, or take a backup. */
  | 'EXPORT_TOO_LARGE'
  /** The directory of an export has files, apart from those whose names start with a dot. Choose another one. */
  | 'EXPORT_DIRECTORY_IN_USE'
  /** The directory of an export cannot be written. Check its path, its permissions and the free disk space. */
  | 'EXPORT_DIRECTORY_UNWRITABLE'
  /** A node's name cannot be the name of a file. Rename the node, or export to a file. */
  | 'EXPORT_NAME_REFUSED'
  /** The directory or one of its files is missing or cannot be read. Nothing was written. */
  | 'DIRECTORY_UNREADABLE'
  /** The directory has no files to apply, or `--prune` would delete the nodes of an empty subdirectory. Check the path and the checkout. Nothing was written. */
  | 'DIRECTORY_EMPTY'
  /** A file cannot be a node because of its name, type or size, or the target of its link. Nothing was written. */
  | 'DIRECTORY_FILE_REFUSED'
  /** The directory or the subtree has too many nodes or bytes. Apply or export it in parts. */
  | 'DIRECTORY_TOO_LARGE'
  /** The file is not a valid export. Nothing was written. */
  | 'IMPORT_FILE_INVALID'
  /** A node exists already. Choose another path with `--to`, or use `--existing`. */
  | 'IMPORT_NODE_EXISTS'
  /** A write or the connection failed, and imported nodes may remain. Repeat with `--existing overwrite` or `--existing skip`. */
  | 'IMPORT_INCOMPLETE'
  /** The import cannot succeed, because of an ephemeral node or a missing permission. Nothing was written. */
  | 'IMPORT_REFUSED'
  /** Another client has changed a node since it was compared. Review that change, and repeat the command. */
  | 'SUBTREE_CHANGED'
  /** A node cannot be compared or written, or the ACL of a new node is in doubt. Nothing was written. */
  | 'APPLY_REFUSED'
  /** The source and the subtree have almost nothing in common, so nothing was written. Check both paths, or pass `--force`. */
  | 'APPLY_UNRELATED'
  /** A write or the connection failed. The message says what was written. Fix the cause, and repeat the command. */
  | 'APPLY_FAILED'
  /** The server stopped answering during an export. */
  | 'SERVER_UNREACHABLE'

export class SubtreeError extends CodedError<SubtreeErrorCode> {
  override readonly name = 'SubtreeError'

  constructor(code: SubtreeErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause })
  }
}
