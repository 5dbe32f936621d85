/** A failure that a command reports with its message and a stable code, without a stack trace. */
export abstract class CodedError<Code extends string> extends Error {
  readonly code: Code

  constructor(code: Code, message: string, options: ErrorOptions = {}) {
    super(message, options)
    this.code = code
  }
}
