/** Counts the operations that a replica applies, in total and by unit. The counts outlive terms. */

/** Deleted units leave their counts behind, so all counts restart at this number of units. */
const unitCountMax = 1_000_000

export class WriteCounts {
  total = 0
  readonly #countsByUnit = new Map<string, number>()

  of(unit: string): number {
    return this.#countsByUnit.get(unit) ?? 0
  }

  /** @param unit undefined for a path outside the units */
  add(unit: string | undefined): void {
    this.total++
    if (unit === undefined) return
    if (this.#countsByUnit.size >= unitCountMax) this.#countsByUnit.clear()
    this.#countsByUnit.set(unit, this.of(unit) + 1)
  }
}
