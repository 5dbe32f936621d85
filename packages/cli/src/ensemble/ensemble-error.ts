import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why `quorate ensemble` cannot start. */
export type EnsembleErrorCode =
  /** The options conflict with each other or the existing ensemble. */
  | 'ENSEMBLE_CONTRADICTION'
  /** Another `quorate ensemble` is running in the same data directory. */
  | 'ENSEMBLE_FOLDER_IN_USE'
  /** The data directory cannot be created, read or written, or its `ensemble.json` is invalid. */
  | 'ENSEMBLE_FOLDER_UNUSABLE'
  /** A port is in use, or forbidden to this user. */
  | 'ENSEMBLE_PORT_TAKEN'
  /** One of the servers rejected its configuration. */
  | 'ENSEMBLE_MEMBER_REFUSED'

export class EnsembleError extends CodedError<EnsembleErrorCode> {
  override readonly name = 'EnsembleError'
}
