/** Writes the `quorate undo` commands that the operator is offered. */
import { hex } from '@quorate/client/node/json-fields'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import type { UndoTarget } from '@quorate/data-tools/undo/undo-request'
import { shellWord } from '@quorate/log/tools/printable-text'
import type { Given } from '../arguments/syntax.ts'

/** Those of the named options that are on the command line. */
export function givenWords(
  values: object,
  given: Given,
  names: readonly string[],
): readonly string[] {
  return Object.entries(values)
    .filter(([name]) => given.has(name) && names.includes(name))
    .flatMap(([name, value]) => (value === true ? [`--${name}`] : [`--${name}`, String(value)]))
}

export function undoCommandOf(
  path: string,
  { deleted, toZxid, toTimeMs }: UndoTarget,
  more: readonly string[],
): string {
  const words = deleted ? [path, '--deleted'] : [path]
  if (toZxid !== undefined) words.push('--to-zxid', hex(toZxid))
  if (toTimeMs !== undefined) words.push('--to-time', formatTime(toTimeMs))
  return `quorate undo ${[...words, ...more].map(shellWord).join(' ')}`
}
