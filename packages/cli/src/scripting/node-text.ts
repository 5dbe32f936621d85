/** Values and paths as the commands for scripts print them. */
import { isUtf8 } from 'node:buffer'
import { printableText } from '@quorate/log/tools/printable-text'
import { dataText, hexDump } from '../shell/data-text.ts'

/** A value without its final line end. Text keeps its lines, tabs and backslashes, and anything else becomes a hex dump. */
export function terminalText(value: Uint8Array): string {
  if (!isUtf8(value) || value.includes(0)) return [...hexDump(value)].join('')
  return dataText(value)
    .replace(/\n$/, '')
    .replaceAll(/[^\n\t\\]+/g, printableText)
}

/** A path or a name. Another program must receive it unchanged, and it cannot contain a line end. */
export function pathText(path: string): string {
  return process.stdout.isTTY ? printableText(path) : path
}
