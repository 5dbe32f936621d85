/** What the source calls at each mutant's place. At most one mutant is on. */
export class Switches {
  active: number | undefined
  /** Ends an endless loop sooner than a new process would. */
  deadlineCpuMs: number = Infinity
  #useCount = 0
  readonly #reached = new Set<number>()

  /** The mutants that would have made a difference since the last call. A check can notice only these. */
  takeReached(): readonly number[] {
    const reached = [...this.#reached]
    this.#reached.clear()
    return reached
  }

  isOn(id: number): boolean {
    if (this.active === undefined) this.#reached.add(id)
    if (id !== this.active) return false
    if (++this.#useCount % 65_536 === 0 && cpuMs() > this.deadlineCpuMs)
      throw new Error('The mutant is in an endless loop.')
    return true
  }

  condition(id: number, forced: boolean, value: unknown): unknown {
    return Boolean(value) !== forced && this.isOn(id) ? forced : value
  }

  boundary(id: number, left: number, operator: string, right: number): boolean {
    if (left <= right && left >= right) return operator.endsWith('=') !== this.isOn(id)
    return operator.startsWith('<') ? left < right : left > right
  }
}

export function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

export const switches: Switches = new Switches()
