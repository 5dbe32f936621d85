/** The patterns that declare units. A `*` matches any characters within one name. Each matching znode is the top node of a unit. */
import { PartitionError } from '../partition-error.ts'

const patternCountMax = 64
const patternLengthMax = 512
/** A unit's path appears in control records, commands and the log. A matching node with a longer path lies outside the units. */
const unitLengthMax = 1_024

/** One name of a pattern, split at its `*`. Without a suffix, the name is literal. */
interface Segment {
  readonly prefix: string
  readonly suffix: string | undefined
}

export class UnitPatterns {
  /** Sorted, without duplicates. */
  readonly texts: readonly string[]
  readonly #patterns: readonly (readonly Segment[])[]

  /** @throws PartitionError PARTITION_PATTERN_INVALID, PARTITION_PATTERNS_NESTED */
  constructor(texts: readonly string[]) {
    if (texts.length > patternCountMax)
      throw new PartitionError(
        'PARTITION_PATTERN_INVALID',
        `There are ${texts.length} patterns, and the limit is ${patternCountMax}. Combine them with *.`,
      )
    this.texts = [...new Set(texts)].toSorted()
    this.#patterns = this.texts.map(parsePattern)
    this.#refuseNesting()
  }

  /** The top node of the unit that the path lies in, or undefined if it lies in none. `/zookeeper` is never in a unit. */
  unitOf(path: string): string | undefined {
    for (const pattern of this.#patterns) {
      const end = matchedLength(pattern, pattern.length, path)
      if (end > 0) return end > unitLengthMax ? undefined : path.slice(0, end)
    }
    return undefined
  }

  /** Whether a unit can lie strictly below the path. */
  isAboveUnits(path: string): boolean {
    if (path === '/') return this.#patterns.length > 0
    const depth = path.split('/').length - 1
    return this.#patterns.some(
      (pattern) => depth < pattern.length && matchedLength(pattern, depth, path) > 0,
    )
  }

  /** Whether a child of the path can be a top node. */
  isParentOfUnits(path: string): boolean {
    const depth = path === '/' ? 0 : path.split('/').length - 1
    return this.#patterns.some(
      (pattern) =>
        depth === pattern.length - 1 && (depth === 0 || matchedLength(pattern, depth, path) > 0),
    )
  }

  #refuseNesting(): void {
    for (const [i, outer] of this.#patterns.entries()) {
      const j = this.#patterns.findIndex(
        (inner) =>
          inner.length > outer.length && outer.every((each, k) => overlap(each, inner[k]!)),
      )
      if (j >= 0)
        throw new PartitionError(
          'PARTITION_PATTERNS_NESTED',
          `A unit of ${JSON.stringify(this.texts[j])} could lie inside a unit of ${JSON.stringify(this.texts[i])}. Remove one of the two patterns.`,
        )
    }
  }
}

function parsePattern(text: string): readonly Segment[] {
  const problem = problemOf(text)
  if (problem !== undefined)
    throw new PartitionError(
      'PARTITION_PATTERN_INVALID',
      `The pattern ${JSON.stringify(text.slice(0, 80))} ${problem}. Write a path such as /tenants/*.`,
    )
  return text
    .slice(1)
    .split('/')
    .map((name) => {
      const [prefix = '', suffix] = name.split('*')
      return { prefix, suffix }
    })
}

function problemOf(text: string): string | undefined {
  if (text.length > patternLengthMax) return `is longer than ${patternLengthMax} characters`
  if (!text.startsWith('/')) return 'does not start with /'
  if (/\p{Cc}/u.test(text)) return 'contains a control character'
  const names = text.slice(1).split('/')
  if (names.some((name) => name === '' || name === '.' || name === '..'))
    return 'has an empty or relative name'
  if (names.some((name) => name.split('*').length > 2)) return 'has more than one * in a name'
  return names[0] === 'zookeeper' ? 'lies in /zookeeper' : undefined
}

/** The length of the path's first `count` names if they match the pattern's, or 0. */
function matchedLength(pattern: readonly Segment[], count: number, path: string): number {
  let end = 0
  for (let i = 0; i < count; i++) {
    if (path[end] !== '/') return 0
    const start = end + 1
    end = path.indexOf('/', start)
    if (end < 0) end = path.length
    const name = path.slice(start, end)
    if (!matches(pattern[i]!, name) || (i === 0 && name === 'zookeeper')) return 0
  }
  return end
}

function matches({ prefix, suffix }: Segment, name: string): boolean {
  if (suffix === undefined) return name === prefix
  const lengthMin = Math.max(1, prefix.length + suffix.length)
  return name.length >= lengthMin && name.startsWith(prefix) && name.endsWith(suffix)
}

/** Whether some name matches both. */
function overlap(a: Segment, b: Segment): boolean {
  if (a.suffix === undefined) return matches(b, a.prefix)
  if (b.suffix === undefined) return matches(a, b.prefix)
  return (
    (a.prefix.startsWith(b.prefix) || b.prefix.startsWith(a.prefix)) &&
    (a.suffix.endsWith(b.suffix) || b.suffix.endsWith(a.suffix))
  )
}
