/** Checks a critical section: the number of holders, and that their fencing tokens increase. */
export class Exclusion {
  readonly tokens: number[] = []
  mostInside = 0
  #insideCount = 0

  async visit(token: number): Promise<void> {
    this.#insideCount++
    this.mostInside = Math.max(this.mostInside, this.#insideCount)
    this.tokens.push(token)
    // Give any other holder time to enter.
    await new Promise((resolve) => setImmediate(resolve))
    this.#insideCount--
  }
}
