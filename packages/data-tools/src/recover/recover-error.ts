import { CodedError } from '../reporting.ts'

/** Why a recovery cannot be planned or carried out. The message says what to do. */
export type RecoverErrorCode =
  /** A surviving server's files cannot be read, or its configuration is invalid. */
  | 'RECOVER_SURVIVOR_UNREADABLE'
  /** A survivor is running. Stop it first. */
  | 'RECOVER_SERVER_RUNS'
  /** A survivor is listed twice, or is not a member. */
  | 'RECOVER_CONTRADICTION'
  /** The data does not record the members. Give a survivor's zoo.cfg. */
  | 'RECOVER_MEMBERSHIP_UNKNOWN'
  /** A survivor's snapshots or logs are damaged. Omit that server, or repair its files. */
  | 'RECOVER_HISTORY_DAMAGED'
  /** Only some survivors are partitioned. List only servers of the same ensemble. */
  | 'RECOVER_PARTITIONED'
  /** Replicas of a group are too far behind, or were stopped while they caught up. Start the servers as the message says, and stop them again. */
  | 'RECOVER_GROUP_NOT_IN_SYNC'
  /** A unit has no complete copy on the survivors. List more survivors, restore a backup, or pass `--accept-lost-units`. */
  | 'RECOVER_UNITS_LOST'
  /** A server that was assumed lost accepts connections. Stop it, and list it as a survivor if its data is intact. */
  | 'RECOVER_LOST_SERVER_ANSWERS'
  /** The epoch is too close to its maximum. Copy the data into a new ensemble. */
  | 'RECOVER_EPOCH_LIMIT'
  /** A write failed. Fix the disk and repeat the command. */
  | 'RECOVER_WRITE_FAILED'

export class RecoverError extends CodedError<RecoverErrorCode> {
  override readonly name = 'RecoverError'
}
