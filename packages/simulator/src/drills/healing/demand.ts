/** Which applications have yet to use one recipe. While there are none, the recipe's loops rest, so that a long outage costs few events. */
export class Demand {
  /** Only a use that has begun in the current round counts. */
  round = 0
  readonly #waitingIds = new Set<string>()
  #raised = Promise.withResolvers<void>()

  get isMet(): boolean {
    return this.#waitingIds.size === 0
  }

  /** Resolves as soon as an application has yet to use the recipe. */
  get raised(): Promise<void> {
    return this.#raised.promise
  }

  /** Whether other applications have yet to use the recipe, but not this one. */
  awaitsOnlyOthers(id: string): boolean {
    return !this.isMet && !this.#waitingIds.has(id)
  }

  raise(ids: readonly string[]): void {
    this.round++
    for (const id of ids) this.#waitingIds.add(id)
    this.#raised.resolve()
  }

  withdraw(): void {
    for (const id of this.#waitingIds) this.meet(id)
  }

  meet(id: string): void {
    if (this.#waitingIds.delete(id) && this.isMet) this.#raised = Promise.withResolvers()
  }
}
