/** Compares two values. The time and the size of the result are bounded, whatever the values are. */
import { diffArrays } from 'diff'
import { formatBytes, formatCount, formatPlural } from '../../../format/format.ts'
import { indentJson } from '../value/json-text.ts'
import { hexDump, preferredFormat, textOf } from '../value/value-text.ts'

export interface DiffLine {
  /** The text of a `skipped` line says how many unchanged lines it stands for. */
  readonly kind: 'same' | 'removed' | 'added' | 'skipped'
  readonly text: string
}

export interface ValueDiff {
  readonly summary: string
  readonly lines: readonly DiffLine[]
}

const contextLines = 3
const changedLinesMax = 1_000
const shownCharactersMax = 100_000
const textBytesMax = 1_048_576
const jsonBytesMax = 262_144
const durationMaxMs = 2_000
const excerptBytes = 64

export function diffValues(values: readonly [before: Uint8Array, after: Uint8Array]): ValueDiff {
  const [before, after] = values
  const sharedLength = Math.min(before.length, after.length)
  let offset = 0
  while (offset < sharedLength && before[offset] === after[offset]) offset++
  const length = Math.max(before.length, after.length)
  if (offset === length) return { summary: 'The values are equal.', lines: [] }
  if (length > textBytesMax) return diffBytes(values, offset, 'Too large to compare by lines')
  const texts = values.map(textOf)
  const formats = texts.map(preferredFormat)
  if (formats.includes('hex')) return diffBytes(values, offset, 'Binary data')
  const plain = texts as string[]
  const indented = plain.map((text, side) =>
    formats[side] === 'json' && length <= jsonBytesMax ? indentJson(text) : text,
  )
  // Indenting would hide a change of only white space.
  const lines = diffLines(indented[0] === indented[1] ? plain : indented)
  if (lines === undefined) return diffBytes(values, offset, 'Too much has changed to show by lines')
  const count = (kind: DiffLine['kind']): string =>
    formatPlural(lines.filter((line) => line.kind === kind).length, 'line')
  return { summary: `${count('removed')} removed, ${count('added')} added.`, lines }
}

/** @returns undefined at a limit */
function diffLines(texts: readonly string[]): DiffLine[] | undefined {
  const [before = [], after = []] = texts.map((text) => (text === '' ? [] : text.split('\n')))
  const runs = diffArrays(before, after, { maxEditLength: changedLinesMax, timeout: durationMaxMs })
  const lines = runs?.flatMap(({ added, removed, value }, index): DiffLine[] => {
    if (added || removed) return linesOf(added ? 'added' : 'removed', value)
    const start = index === 0 ? 0 : contextLines
    const end = value.length - (index === runs.length - 1 ? 0 : contextLines)
    if (end - start < 2) return linesOf('same', value)
    return [
      ...linesOf('same', value.slice(0, start)),
      { kind: 'skipped', text: `${formatCount(end - start)} unchanged lines` },
      ...linesOf('same', value.slice(end)),
    ]
  })
  const characterCount = lines?.reduce((sum, { text }) => sum + text.length, 0) ?? Infinity
  return characterCount <= shownCharactersMax ? lines : undefined
}

/** Shows both values from just before their first difference. */
function diffBytes(values: readonly Uint8Array[], offset: number, reason: string): ValueDiff {
  const start = offset - (offset % 16)
  const [before, after] = values.map(({ length }) => formatBytes(length))
  return {
    summary: `${reason}: ${before} before, ${after} after. The first difference is at byte ${formatCount(offset)}.`,
    lines: values.flatMap((bytes, side) => {
      const dump = hexDump(bytes.subarray(start, start + excerptBytes), start)
      return linesOf(side === 0 ? 'removed' : 'added', dump === '' ? [] : dump.split('\n'))
    }),
  }
}

function linesOf(kind: DiffLine['kind'], texts: readonly string[]): DiffLine[] {
  return texts.map((text) => ({ kind, text }))
}
