/**
 * Decides which sequence counters an import raises. Ten digits at the end of a name may also be a time or an ID, and a counter can never be
 * lowered. So a name counts in only two cases:
 *
 * 1. The file has no counter for the parent, and the number is padded with zeros. A large one also needs a sibling near it.
 * 2. The number is just above the counter, so that passing it costs little, and a new node could soon collide with it.
 */
import { parentOf } from '@quorate/protocol/client/path-relations'
import { sequenceMax } from '@quorate/tree/prepare/sequential-path'
import type { Outline } from './export-content.ts'
import type { ExportedNode } from './export-format.ts'

/** A two-thousandth of a counter's range. */
const nearbyMax = 1_000_000
/** An eighth of a counter's range. */
const loneMax = 2 ** 28
/** Not the end of a longer number, nor the negative number of a counter that has overflowed. A prefix may be like `host7`. */
const wholeNumber = /(?<!\d|--)\d{10}$|(?<!\d{3})00\d{8}$/

/** The counter that the name of an import's root implies for its parent, or 0. */
export function sequenceAfter(path: string): number {
  return passingNearby(afterPadded([path], '00'), [path])
}

/** Finds the counters that creating the nodes of a file leaves too low. */
export class MissingSequences {
  /** For each guessed counter that may be too low, one node whose number it does not pass. */
  readonly doubtfulPaths: Set<string> = new Set()
  readonly #outline: Outline
  readonly #numberedByParent: ReadonlyMap<string, readonly string[]>

  constructor(outline: Outline) {
    this.#outline = outline
    const numbered = [...outline.childCountByPath.keys()].filter((path) => following(path) > 0)
    this.#numberedByParent = Map.groupBy(numbered, parentOf)
  }

  /** @returns the counter to raise the node's to, or 0 */
  of({ path, type, sequence = 0 }: ExportedNode): number {
    const childCount = this.#outline.childCountByPath.get(path) ?? 0
    // The server would delete an empty container that has had a child.
    if (type === 'container' && childCount === 0) return 0
    const numbered = this.#numberedByParent.get(path)
    if (numbered === undefined) return sequence > childCount ? sequence : 0
    // In a later version, only an edit leaves a parent without its counter, so a guess needs more evidence.
    const isUnknown = sequence === 0 && this.#outline.version === 1
    const wanted = passingNearby(
      sequence || afterPadded(numbered, isUnknown ? '0' : '00'),
      numbered,
    )
    const ahead = numbered.find((each) => following(each) > wanted && wholeNumber.test(each))
    if (isUnknown && ahead !== undefined) this.doubtfulPaths.add(ahead)
    return wanted > childCount ? wanted : 0
  }
}

function afterPadded(paths: readonly string[], padding: string): number {
  const sorted = paths
    .map((path) => ({ path, next: following(path) }))
    .toSorted((a, b) => b.next - a.next)
  const found = sorted.find(({ path, next }, at) => {
    const hasNeighbour = [sorted[at - 1], sorted[at + 1]].some(
      (it) => it !== undefined && Math.abs(it.next - next) <= nearbyMax,
    )
    return (
      wholeNumber.exec(path)?.[0].startsWith(padding) === true && (next <= loneMax || hasNeighbour)
    )
  })
  return found?.next ?? 0
}

function passingNearby(counter: number, paths: readonly string[]): number {
  return paths
    .map(following)
    .filter((next) => next <= counter + paths.length + nearbyMax)
    .reduce((highest, next) => Math.max(highest, next), counter)
}

/** The number after that of a sequential node with this path, or 0 if there can be none. */
function following(path: string): number {
  const number = Number(/\d{10}$/.exec(path)?.[0])
  return number < sequenceMax ? number + 1 : 0
}
