import { CodedError } from '@quorate/data-tools/reporting'

/** Why `quorate ensemble` cannot start. */
export type EnsembleErrorCode =
  /** The options conflict with each other or with the ensemble that the data directory already holds. */
  | 'ENSEMBLE_CONTRADICTION'
  /** Another `quorate ensemble` is running in the same data directory. */
  | 'ENSEMBLE_FOLDER_IN_USE'
  /** The data directory cannot be created, read or written, or its `ensemble.json` is invalid. */
  | 'ENSEMBLE_FOLDER_UNUSABLE'
  /** A required port is in use by another program, or this user is not allowed to open it. */
  | 'ENSEMBLE_PORT_TAKEN'
  /** One of the servers rejected its configuration. */
  | 'ENSEMBLE_MEMBER_REFUSED'

export class EnsembleError extends CodedError<EnsembleErrorCode> {
  override readonly name = 'EnsembleError'
}
