/** What the commands share in reading their arguments: help, the report of an invalid argument, and common kinds of value. */
import { printableText } from '@quorate/log'
import type { TextOutput } from '../terminal/text-output.ts'

export interface CommandSyntax<A> {
  readonly name: string
  readonly usage: string
  /** @throws Error that says which argument is wrong */
  parse(args: string[]): A
}

/** @returns the parsed arguments, or the exit code: 0 after printing the help, 2 after reporting an invalid argument */
export function readCommandLine<A>(
  syntax: CommandSyntax<A>,
  args: readonly string[],
  output?: TextOutput,
): A | number {
  const options = args.includes('--') ? args.slice(0, args.indexOf('--')) : args
  if (options.includes('--help') || options.includes('-h')) {
    process.stdout.write(syntax.usage)
    return 0
  }
  try {
    return syntax.parse([...args])
  } catch (error) {
    const command = `quorate ${syntax.name}`
    const problem = printableText((error as Error).message.trim()).replace(/(?<![.?])$/, '.')
    const text = `${command}: ${problem} Run "${command} --help" for the options.`
    if (output === undefined) process.stderr.write(`${text}\n`)
    else output.notice(text)
    return 2
  }
}

/** @throws Error unless the text is a whole number in the range */
export function wholeNumber(
  option: string,
  text: string,
  { min = 1, max = 2 ** 31 - 1 }: { readonly min?: number; readonly max?: number } = {},
): number {
  const value = Number(text)
  if (/^\d+$/.test(text) && value >= min && value <= max) return value
  throw new Error(`Invalid ${option} "${text}": expected a whole number from ${min} to ${max}.`)
}

/** Quotes a word for a command line that the user is to paste into a shell. */
export function shellWord(word: string): string {
  return /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}
