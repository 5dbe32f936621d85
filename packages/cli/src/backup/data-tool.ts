/** What `quorate backup`, `restore`, `export` and `import` share: help, the reporting of errors, and exit codes. */
import { BackupError, printableText } from '@quorate/log'
import { ConnectionOptionError } from '../connection/connection-error.ts'
import { isOutputClosed, type TextOutput } from '../terminal/text-output.ts'
import { DataToolError, reasonOf } from './data-tool-error.ts'

/** Prints escaped text. A closed pipe neither interrupts the work nor hides its exit code. */
export interface Messages {
  readonly say: (text: string) => void
  readonly warn: (text: string) => void
}

export interface DataTool<A> {
  readonly name: string
  readonly usage: string
  /** @throws Error that says which argument is wrong */
  parse(args: string[]): A
  work(options: A, messages: Messages, output: TextOutput): Promise<void>
}

/** @returns the exit code: 0 for success, 1 for a failure, 2 for invalid arguments */
export async function runDataTool<A>(
  tool: DataTool<A>,
  args: readonly string[],
  output: TextOutput,
): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(tool.usage)
    return 0
  }
  const messages: Messages = {
    say: (text) =>
      unlessClosed(() => {
        output.line(printableText(text))
        output.flush()
      }),
    warn: (text) =>
      unlessClosed(() => output.notice(`quorate ${tool.name}: ${printableText(text)}`)),
  }
  let options: A
  try {
    options = tool.parse([...args])
  } catch (error) {
    messages.warn(`${reasonOf(error)}. Run "quorate ${tool.name} --help" for the options.`)
    return 2
  }
  try {
    await tool.work(options, messages, output)
    return 0
  } catch (error) {
    if (isOutputClosed(error)) return 0
    const isOption = error instanceof ConnectionOptionError
    if (!(isOption || error instanceof DataToolError || error instanceof BackupError)) throw error
    messages.warn(`${error.message} (${error.code})`)
    return isOption ? 2 : 1
  }
}

/** @throws Error unless the text is a whole number from 1 to 2^31 - 1 */
export function positiveInteger(option: string, text: string): number {
  if (/^\d{1,10}$/.test(text) && Number(text) > 0 && Number(text) < 2 ** 31) return Number(text)
  throw new Error(`Invalid ${option} "${text}": expected a whole number from 1 to ${2 ** 31 - 1}`)
}

/** Such as "1 node" or "2 nodes". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

function unlessClosed(print: () => void): void {
  try {
    print()
  } catch (error) {
    if (!isOutputClosed(error)) throw error
  }
}
