import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why `quorate restore` failed. */
export type RestoreErrorCode =
  /** A zoo.cfg, a myid file or a data directory cannot be used. Nothing was changed. */
  | 'RESTORE_SERVER_UNUSABLE'
  /** A server is running. Stop the whole ensemble first. */
  | 'RESTORE_SERVER_RUNS'
  /** A data directory is not empty. Use `--replace` to move its files aside. */
  | 'RESTORE_DATA_EXISTS'
  /** `--epoch` is too low, or is required because not all members are listed. The message suggests a value. */
  | 'RESTORE_EPOCH_NEEDED'
  /** A write failed. Fix the disk and repeat the command. */
  | 'RESTORE_WRITE_FAILED'

export class RestoreError extends CodedError<RestoreErrorCode> {
  override readonly name = 'RestoreError'
}
