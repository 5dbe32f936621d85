/** What a command tells the operator. Text is escaped, and a closed pipe neither interrupts the work nor hides its exit code. */
import type { Messages } from '@quorate/data-tools/reporting'
import { printableText } from '@quorate/log/tools/printable-text'
import { printLines, type TextOutput, unlessClosed } from './text-output.ts'

export type { Messages }

export function messagesOf(command: string, output: TextOutput): Messages {
  const name = `quorate ${command}`.trim()
  return {
    say: (text) => printLines(output, [printableText(text)]),
    warn(text) {
      printLines(output, [])
      unlessClosed(() => output.notice(`${name}: ${printableText(text)}`))
    },
  }
}
