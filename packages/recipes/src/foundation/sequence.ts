/**
 * The numbers that servers append to the names of sequential nodes.
 *
 * The counter is a signed 32-bit number, printed with at least ten characters: after 2147483647 comes -2147483648, and later -000000001 and
 * 0000000000. Comparing names as text then gives the wrong order, and a lock is granted twice or never (kazoo #730). So numbers are
 * compared modulo 2^32, which is correct as long as coexisting nodes are less than 2^31 apart.
 *
 * Apache ZooKeeper repeats numbers instead of wrapping. `creation-order.ts` handles that.
 */

/** A child of a recipe's node, with its sequence number. */
export interface Sequenced {
  /** The child's full name. */
  readonly name: string
  /** The text before the number, such as `lock-` or `__READ__`. */
  readonly kind: string
  /** −2^31 to 2^31−1 */
  readonly sequence: number
}

/** Negative if `a` was assigned before `b`, and positive if after. They must be less than 2^31 apart. */
export function compareSequence(a: number, b: number): number {
  return (a - b) | 0
}

/** Parses a name that ends in one of `kinds` and a sequence number. Returns undefined for any other name. */
export function parseSequenced(name: string, kinds: readonly string[]): Sequenced | undefined {
  for (const kind of kinds) {
    const at = name.lastIndexOf(kind)
    if (at < 0) continue
    const digits = name.slice(at + kind.length)
    if (sequencePattern.test(digits)) return { name, kind, sequence: Number(digits) }
  }
  return undefined
}

/** The children of the given kinds, oldest first. Other children are omitted. */
export function sortSequenced(
  names: readonly string[],
  kinds: readonly string[],
): readonly Sequenced[] {
  const nodes = names.map((name) => parseSequenced(name, kinds)).filter((it) => it !== undefined)
  return nodes.toSorted((a, b) => compareSequence(a.sequence, b.sequence))
}

/** "%010d" of a signed number: ten characters, and eleven for -2147483648 to -1000000000. */
const sequencePattern = /^(?:\d{10}|-\d{9,10})$/
