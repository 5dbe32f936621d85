/** Finds the unit of an encoded path. A path in the same unit as the previous one costs one comparison of bytes. */
import { slash } from '@quorate/protocol/client/path'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode, utf8Length, utf8Write } from '@quorate/protocol/platform/utf8'
import type { UnitPatterns } from './unit-patterns.ts'

export class UnitFinder {
  readonly #patterns: UnitPatterns
  #unit: string | undefined
  /** The bytes of `#unit`. Most replicas see many units, so a change of unit allocates nothing here. */
  readonly #unitBytes = new JuteWriter(0)
  /** Whether the last path was the top node of its unit. */
  isTopNode = false

  constructor(patterns: UnitPatterns) {
    this.#patterns = patterns
  }

  unitOf(bytes: Uint8Array, start: number, end: number): string | undefined {
    const unitEnd = start + this.#unitBytes.position
    this.isTopNode = unitEnd === end
    const isAtBoundary = this.isTopNode || (unitEnd < end && bytes[unitEnd] === slash)
    if (this.#unit !== undefined && isAtBoundary && this.#startsWithUnit(bytes, start))
      return this.#unit
    const path = utf8Decode(bytes, start, end)
    const unit = this.#patterns.unitOf(path)
    this.isTopNode = unit === path
    if (unit !== undefined) {
      this.#unit = unit
      this.#unitBytes.clear().reserve(utf8Length(unit))
      utf8Write(unit, this.#unitBytes.bytes, 0)
    }
    return unit
  }

  #startsWithUnit(bytes: Uint8Array, start: number): boolean {
    const { bytes: unit, position } = this.#unitBytes
    // Units differ at their ends.
    for (let at = position - 1; at >= 0; at--) if (unit[at] !== bytes[start + at]) return false
    return true
  }
}
