/** Counts the unsettled calls of a client, so that closing can wait for them. */
export class OpenCalls {
  /** The number of replies and accepted handshakes so far. Heartbeats do not count, because a server may answer only those. */
  answerCount = 0
  #count = 0
  #begunCount = 0
  #waiters: (() => void)[] = []

  /** The number of calls so far, settled or not. */
  get begunCount(): number {
    return this.#begunCount
  }

  get isEmpty(): boolean {
    return this.#count === 0
  }

  begin(): void {
    this.#count++
    this.#begunCount++
  }

  end(): void {
    if (--this.#count > 0) return
    for (const resolve of this.#waiters.splice(0)) resolve()
  }

  /** Resolves when no call is open. */
  settled(): Promise<void> {
    if (this.isEmpty) return Promise.resolve()
    return new Promise((resolve) => this.#waiters.push(resolve))
  }
}
