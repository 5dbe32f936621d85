import { CodedError } from '@quorate/protocol/platform/coded-error'

export type EngineErrorCode =
  /** The data directory was written by another engine. */
  | 'DATA_ENGINE_MISMATCH'
  /** The file with the hard state cannot be parsed. */
  | 'HARD_STATE_BAD'
  /** The configuration uses a feature that the engine does not support. */
  | 'ENGINE_UNSUPPORTED'

/** The reason why an engine cannot start. The message says what was found and what to do. */
export class EngineError extends CodedError<EngineErrorCode> {
  override readonly name = 'EngineError'
}
