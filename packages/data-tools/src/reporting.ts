/** How a tool reports to the operator. This module imports almost nothing, so every command can load it. */

export interface Messages {
  /** Prints a line on standard output. */
  readonly say: (text: string) => void
  /** Prints a line on standard error, after the command's name. */
  readonly warn: (text: string) => void
}

export interface ProgressState {
  readonly done: number
  /** With a total, the line also shows a percentage. */
  readonly total?: number | undefined
  /** What is counted, in the plural. `bytes` are shown in KiB, MiB or GiB. */
  readonly unit?: string | undefined
}

export interface Progress {
  /** Cheap enough to call for every item: the line is redrawn at most ten times a second. */
  update(state: ProgressState): void
  /** Erases the line so that other output can be printed. A later `update` draws it again. */
  clear(): void
  /** Erases the line and ignores further updates. */
  end(): void
}

/** For work that nobody watches. */
export function noProgress(): Progress {
  return { update() {}, clear() {}, end() {} }
}

export interface Reporter extends Messages {
  readonly startProgress: (label: string) => Progress
}

/** A failure that a command reports with its message and a stable code, without a stack trace. */
export { CodedError } from '@quorate/protocol/platform/coded-error'

/** An error's message without its final full stop, for use within a sentence. */
export function reasonOf(error: unknown): string {
  const { message, code } = error as NodeJS.ErrnoException
  return (message || (code ?? 'unknown error')).trim().replace(/\.$/, '')
}

export { counted, formatTime } from '@quorate/protocol/platform/message-parts'
