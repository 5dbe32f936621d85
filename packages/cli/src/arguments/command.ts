/** Runs a command: reads its arguments, reports its errors and chooses its exit code. */
import { ignoreClosedOutput } from '../terminal/closed-output.ts'
import { failureText } from '../terminal/file-error.ts'
import { type Messages, messagesOf } from '../terminal/messages.ts'
import {
  isOutputClosed,
  printLines,
  StandardOutput,
  type TextOutput,
} from '../terminal/text-output.ts'
import { isHelp, parseArguments } from './parser.ts'
import type { CommandListing, GroupSyntax, Syntax } from './syntax.ts'
import { UsageError } from './usage-error.ts'

export interface Command {
  /** @returns the exit code */
  (args: readonly string[], output?: TextOutput): Promise<number>
  readonly syntax: Syntax<unknown> | GroupSyntax<CommandEntry>
}

export interface CommandEntry extends CommandListing {
  load(): Promise<{ readonly run: Command }>
}

/** An error that is reported with its message and code. Any other error is a bug, and keeps its stack trace. */
export type Failure = Error & { readonly code: string }

const usageCodes: ReadonlySet<string> = new Set([
  'COMMAND_LINE_INVALID',
  'CONNECTION_OPTIONS_INVALID',
  'CONNECTION_FILE_UNUSABLE',
])

/**
 * @param work returns the exit code, or nothing for 0
 * @param exitCodeOf returns undefined for the usual code: 2 for unusable arguments, and otherwise 1
 */
export function defineCommand<A>(
  syntax: Syntax<A>,
  work: (options: A, messages: Messages, output: TextOutput) => Promise<number | void>,
  exitCodeOf: (error: Failure) => number | undefined = () => undefined,
): Command {
  const run = async (args: readonly string[], output: TextOutput = new StandardOutput()) => {
    const messages = messagesOf(syntax.name, output)
    try {
      const options = read(syntax, args)
      if (options === 'help') return print(output, (await import('./help.ts')).commandHelp(syntax))
      const exitCode = await work(options.value, messages, output)
      printLines(output, [])
      return exitCode ?? 0
    } catch (error) {
      if (isOutputClosed(error)) return 0
      if (!isFailure(error)) throw error
      messages.warn(failureText(error))
      return usageCodes.has(error.code) ? 2 : (exitCodeOf(error) ?? 1)
    }
  }
  return Object.assign(run, { syntax })
}

function read<A>(syntax: Syntax<A>, args: readonly string[]): { readonly value: A } | 'help' {
  try {
    return parseArguments(syntax, args)
  } catch (cause) {
    throw UsageError.withAdvice(cause as Error, syntax.name, 'options')
  }
}

function isFailure(error: unknown): error is Failure {
  const code = error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined
  return typeof code === 'string' && !code.startsWith('ERR_')
}

function print(output: TextOutput, help: string): number {
  printLines(output, [help])
  return 0
}

/** Loads only the module of the requested command. */
export function defineGroup(syntax: GroupSyntax<CommandEntry>): Command {
  const run = async (
    args: readonly string[],
    output: TextOutput = new StandardOutput(),
  ): Promise<number> => {
    const [word, ...rest] = args
    if (word !== undefined && Object.hasOwn(syntax.commands, word))
      return (await syntax.commands[word]!.load()).run(rest, output)
    if (word === 'help') return run([...rest, '--help'], output)
    const { groupHelp, unknownCommand } = await import('./help.ts')
    if (word !== undefined && isHelp(word)) return print(output, groupHelp(syntax))
    const { warn } = messagesOf(syntax.name, output)
    if (word === undefined) {
      ignoreClosedOutput()
      warn('No command was given.')
      output.notice(`\n${groupHelp(syntax)}`)
    } else {
      const error = UsageError.withAdvice(unknownCommand(syntax, args), syntax.name, 'commands')
      warn(failureText(error))
    }
    return 2
  }
  return Object.assign(run, { syntax })
}

/** A group whose default command is `list`. */
export function defineListingGroup(syntax: GroupSyntax<CommandEntry>): Command {
  const group = defineGroup(syntax)
  const run = (args: readonly string[], output?: TextOutput): Promise<number> => {
    const [word = '--'] = args
    const namesNoCommand = word.startsWith('-') && !isHelp(word)
    return group(namesNoCommand ? ['list', ...args] : args, output)
  }
  return Object.assign(run, { syntax })
}
