import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why a command cannot use its arguments. */
export type UsageErrorCode =
  /** Arguments are unknown, invalid or contradictory. The exit code is 2. */
  'COMMAND_LINE_INVALID'

export class UsageError extends CodedError<UsageErrorCode> {
  override readonly name = 'UsageError'

  constructor(message: string, options: ErrorOptions = {}) {
    super('COMMAND_LINE_INVALID', message, options)
  }

  static withAdvice(cause: Error, command: string, topic: 'options' | 'commands'): UsageError {
    const problem = cause.message
      .replace(/^BadArguments: /, '')
      .trim()
      .replace(/(?<![.?])$/, '.')
    const help = `${`quorate ${command}`.trim()} --help`
    return new UsageError(`${problem} Run "${help}" for the ${topic}.`, { cause })
  }
}
