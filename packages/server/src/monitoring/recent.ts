/** The latest entries of a record, up to a fixed number. */
export class Recent<T> {
  readonly #countMax: number
  readonly #entries: T[] = []
  #addedCount = 0

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  get last(): T | undefined {
    return this.#addedCount === 0
      ? undefined
      : this.#entries[(this.#addedCount - 1) % this.#countMax]
  }

  add(entry: T): void {
    this.#entries[this.#addedCount++ % this.#countMax] = entry
  }

  /** Oldest first. */
  list(): T[] {
    const oldest = this.#addedCount % this.#countMax
    return [...this.#entries.slice(oldest), ...this.#entries.slice(0, oldest)]
  }
}
