/** What the modes of `quorate watch` share: its arguments, its state and its text format. */
import { printableText } from '@quorate/log/tools/printable-text'
import type { Client } from '../../connection/tool-session.ts'
import { dataText } from '../../shell/data-text.ts'
import type { Messages } from '../../terminal/messages.ts'
import type { TextOutput } from '../../terminal/text-output.ts'
import { pathText } from '../node-text.ts'
import type { ScriptArguments } from '../script-command.ts'

export interface WatchArguments extends ScriptArguments {
  readonly isRecursive: boolean
  readonly listsInitial: boolean
  readonly printsProgress: boolean
  readonly from: string | undefined
  readonly count: number
  /** Empty without `--exec`. */
  readonly command: readonly string[]
  readonly settleMs: number
  readonly timeLimitMs: number | undefined
  readonly skipsUnreadable: boolean
}

export interface Watching {
  readonly zk: Client
  readonly options: WatchArguments
  readonly messages: Messages
  readonly output: TextOutput
  /** The changes and gaps that remain to be printed, or the successful runs that remain. */
  countLeft: number
  hasStarted: boolean
}

export function textLine(type: string, path: string, value?: Uint8Array | null): string {
  const line = `${type}\t${pathText(path)}`
  if (value === undefined) return line
  return `${line}\t${value === null ? '' : printableText(dataText(value))}`
}
