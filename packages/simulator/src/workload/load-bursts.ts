/**
 * Adds bursts of requests to a light load. Requests are most of the cost of a run, and they find bugs mainly when they are in flight during
 * a fault or a transition. Faults ask for their own bursts.
 */
import type { Checker } from '../checkers/checker.ts'
import type { ClientProcess } from '../client/client-process.ts'
import { isWrite } from '../client/operation.ts'
import { SimulatedClient } from '../client/simulated-client.ts'
import type { Observation, Replied } from '../history/observation.ts'
import type { Prng } from '../prng.ts'
import { usPerMs, type World } from '../world.ts'

/** The most requests in a burst. Each run picks one. */
const sizes = [6, 9, 18]
const transitionChance = 0.15
const syncChance = 0.3
const transitionsMs = [5, 20, 80]

export class LoadBursts implements Checker {
  readonly name = 'load-bursts'
  readonly reads: Checker['reads'] = ['syncPlanned', 'termStarted', 'membershipChanged', 'replied']
  readonly #world: World
  readonly #random: Prng
  readonly #clients: readonly ClientProcess[]
  readonly #sizeMax: number
  /** Several servers report each transition, and one burst is enough. */
  #transitionEndUs = 0

  constructor(world: World, clients: readonly ClientProcess[]) {
    this.#world = world
    this.#random = world.random.fork('bursts')
    this.#clients = clients.filter((client) => client.prompt !== undefined)
    this.#sizeMax = this.#random.pick(sizes)
  }

  observe(observation: Observation, atUs: number): undefined {
    if (observation.type === 'replied') this.#syncAfter(observation)
    else this.#joinTransition(atUs)
  }

  #joinTransition(atUs: number): void {
    if (atUs < this.#transitionEndUs || !this.#random.chance(transitionChance)) return
    const forMs = this.#random.pick(transitionsMs)
    this.#transitionEndUs = atUs + forMs * usPerMs
    this.burst(0, forMs)
  }

  /** Spreads some requests over a period that starts in `inMs`. A client may send several at once. */
  burst(inMs: number, forMs: number): void {
    const random = this.#random
    let left = random.between(this.#sizeMax / 3, this.#sizeMax)
    while (left > 0) {
      const client = random.pick(this.#clients)
      const count = random.pick([1, 1, 2, 4])
      const delayUs = inMs * usPerMs + random.below(forMs * usPerMs)
      this.#world.scheduler.after(delayUs, client.host.name, 'joins a burst', () => {
        for (let at = 0; at < count && !client.host.isPaused; at++) client.prompt!()
      })
      left -= count
    }
  }

  /** A server shows that it lags only if it is asked just after another has answered a write, which a light load rarely does. */
  #syncAfter({ operation }: Replied): void {
    if (operation === undefined || !isWrite(operation) || !this.#random.chance(syncChance)) return
    const client = this.#random.pick(this.#clients)
    if (!(client instanceof SimulatedClient) || this.#world.isSettling?.() === true) return
    client.host.after(0, 'timer', 'is prompted', () => {
      if (client.isIdle && !client.isResting) client.ask({ type: 'sync', path: '/' })
    })
  }
}
