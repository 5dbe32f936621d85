import { CodedError } from '../terminal/coded-error.ts'

/** Why a recovery cannot be planned or carried out. The message says what to do. */
export type RecoverErrorCode =
  /** A survivor's files cannot be read, or its configuration is invalid. */
  | 'RECOVER_SURVIVOR_UNREADABLE'
  /** A running server has locked a survivor's data directory. Stop it first. */
  | 'RECOVER_SERVER_RUNS'
  /** The list of survivors is inconsistent: a server appears twice, or is not a member of the ensemble. */
  | 'RECOVER_CONTRADICTION'
  /** The data does not record the ensemble's members. Give the zoo.cfg of at least one survivor. */
  | 'RECOVER_MEMBERSHIP_UNKNOWN'
  /** A survivor's snapshots or logs are damaged. Omit that server, or repair its files. */
  | 'RECOVER_HISTORY_DAMAGED'
  /** The data is partitioned, which the command does not support. Restore a backup. */
  | 'RECOVER_PARTITIONED'
  /** A server that was assumed lost accepts connections. Stop it, and list it as a survivor if its data is intact. */
  | 'RECOVER_LOST_SERVER_ANSWERS'
  /** The epoch is too close to its maximum. Copy the data into a new ensemble. */
  | 'RECOVER_EPOCH_LIMIT'
  /** A file could not be written. Fix the disk error and run the same command again. */
  | 'RECOVER_WRITE_FAILED'

export class RecoverError extends CodedError<RecoverErrorCode> {
  override readonly name = 'RecoverError'
}
