/** Counts the unsettled calls of a client, so that closing can wait for them, and notices when the servers have stopped answering. */
import type { Alarm, Clock } from '../world.ts'

/** Longer than an ordinary change of leader, and far below the 30 seconds that Kubernetes allows for a shutdown. */
const patienceMs = 3_000

export class OpenCalls {
  /** The number of replies and accepted handshakes so far. Heartbeats do not count, because a server may answer only those. */
  answerCount = 0
  /** All waits of a client share this, so that a series of disposals waits only once. */
  #stalledAtCount = -1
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

  /** Waits for a cleanup while the servers answer calls. @returns false if they have stopped. The cleanup then continues. */
  async whileAnswered(cleanup: Promise<unknown>, clock: Clock): Promise<boolean> {
    const ended = cleanup.then(() => true)
    for (;;) {
      const { answerCount } = this
      let alarm: Alarm | undefined
      const waited = new Promise<boolean>((resolve) => {
        if (answerCount === this.#stalledAtCount) resolve(false)
        // After a pause of this process, the replies may still be unread.
        else alarm = clock.wakeAfter(patienceMs, () => clock.afterTurn(() => resolve(false)))
      })
      if (await Promise.race([ended, waited]).finally(() => alarm?.cancel())) return true
      if (answerCount !== this.answerCount) continue
      this.#stalledAtCount = answerCount
      return false
    }
  }
}
