/** What a command tells the operator. Text is escaped, and a closed pipe neither interrupts the work nor hides its exit code. */
import { printableText } from '@quorate/log'
import { explainFileError } from './file-error.ts'
import { printLines, type TextOutput, unlessClosed } from './text-output.ts'

export interface Messages {
  /** Prints a line on standard output. */
  readonly say: (text: string) => void
  /** Prints a line on standard error, after the command's name. A file system error in the text is reworded. */
  readonly warn: (text: string) => void
}

export function messagesOf(command: string, output: TextOutput): Messages {
  const name = `quorate ${command}`.trim()
  return {
    say: (text) => printLines(output, [printableText(text)]),
    warn(text) {
      printLines(output, [])
      unlessClosed(() => output.notice(`${name}: ${printableText(explainFileError(text))}`))
    },
  }
}
