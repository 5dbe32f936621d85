/**
 * Concentrates the load of a run in short bursts on two subtrees. A race between groups needs several things to happen to the same
 * nodes within milliseconds, which an even load of the same cost would almost never cause.
 */
import type { Prng } from '../../prng.ts'
import type { Runner } from '../../runner.ts'
import { areas } from './areas.ts'

export interface Burst {
  readonly areas: readonly string[]
  readonly durationMs: number
  isOver: boolean
}

export class Bursts {
  readonly #runner: Runner
  readonly #random: Prng
  #current: Burst | undefined
  readonly #waiting: ((burst: Burst | undefined) => void)[] = []
  #isStopped = false

  constructor(runner: Runner, random: Prng) {
    this.#runner = runner
    this.#random = random
  }

  /** The burst in progress, or else the next one. Undefined after {@link stop}. */
  next(): Promise<Burst | undefined> {
    if (this.#isStopped) return Promise.resolve(undefined)
    if (this.#current?.isOver === false) return Promise.resolve(this.#current)
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
    })
  }

  /** @param busyShare the part of the time that bursts take, between 0 and 1 */
  async run(busyShare: number): Promise<void> {
    const random = this.#random
    let chosen = random.shuffled(areas).slice(0, 2)
    while (!this.#isStopped) {
      // Usually keep the last burst's subtrees, where the clients often still have watches and ephemerals.
      if (random.chance(0.3)) chosen = random.shuffled(areas).slice(0, 2)
      const burst = { areas: chosen, durationMs: random.between(100, 300), isOver: false }
      this.#current = burst
      this.#wake(burst)
      await this.#runner.sleep(burst.durationMs)
      burst.isOver = true
      await this.#runner.sleep(2 * random.next() * burst.durationMs * (1 / busyShare - 1))
    }
  }

  stop(): void {
    this.#isStopped = true
    if (this.#current !== undefined) this.#current.isOver = true
    this.#wake(undefined)
  }

  #wake(burst: Burst | undefined): void {
    for (const resolve of this.#waiting.splice(0)) resolve(burst)
  }
}
