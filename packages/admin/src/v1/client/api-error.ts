/** A request to an admin server has failed. */

/** The errors of a command or the console for which the admin server has given no code. */
export type ApiErrorCode =
  /** The admin server cannot be reached, or stopped answering. */
  | 'SERVER_UNREACHABLE'
  /** The reply to a change was lost, so the change may have been made. Check that before you repeat it. */
  | 'OUTCOME_UNKNOWN'
  /** The answer is not one of Quorate's JSON API. Check `--server`. Apache ZooKeeper does not have that API. */
  | 'ADMIN_REQUEST_UNSUPPORTED'

export class ApiError extends Error {
  override readonly name = 'ApiError'
  /** The HTTP status, or 0 if the server did not answer. */
  readonly status: number
  readonly code: string

  constructor(
    status: number,
    code: ApiErrorCode | (string & {}),
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options)
    this.status = status
    this.code = code
  }

  /** The request did not reach the data, so an earlier result is still the best one known. */
  get isTransient(): boolean {
    return this.status === 0 || this.status === 429
  }

  /** The server may have made the requested change in spite of this error. */
  get mayHaveApplied(): boolean {
    if (this.code === 'ADMIN_REQUEST_UNSUPPORTED') return this.status >= 500
    return this.code === 'OUTCOME_UNKNOWN' || this.code === 'INTERNAL_ERROR'
  }
}
