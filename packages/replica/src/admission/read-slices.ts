/**
 * Shares each event-loop iteration among the requests that are not logged. Light and heavy ones have a slice and a queue each, so a small
 * read never waits for a herd of long listings, only for one of them.
 *
 * 1. A light request within its client's share may exceed the slice, but not `iterationCostMax`. A heavy one may not.
 * 2. While light requests wait, heavy ones get no more time than they do, up to `debtMax`.
 */
import type { AdmittedClient } from './admitted-client.ts'
import { heavyCostMin, iterationCostMax } from './costs.ts'
import { FairQueue } from './fair-queue.ts'
import type { LightClients } from './light-clients.ts'

/** The work that clients beyond their share may cause in one event-loop iteration, in the units of `readCost`. */
const sliceCost = 1_000
/** A slice that is this old has probably seen the end of an iteration, even if none was requested. */
const sliceMsMax = 5
/** An estimate can be far too high, as for a multiRead that is then refused. */
const debtMax = 50 * sliceCost

interface SlicePorts {
  readonly clock: { readonly nowMs: number }
  requestTurnEnd(): void
}

export class ReadSlices {
  readonly #ports: SlicePorts
  readonly #clients: LightClients
  readonly #light = new FairQueue()
  readonly #heavy = new FairQueue()
  #lightCost = 0
  #heavyCost = 0
  /** When the slices may begin again without the end of an iteration. */
  #renewalAtMs = 0
  readonly #hasLightRoom = (): boolean => this.#lightCost < sliceCost * this.#clients.slack
  readonly #hasHeavyRoom = (): boolean => this.#heavyCost < sliceCost * this.#clients.slack

  constructor(ports: SlicePorts, clients: LightClients) {
    this.#ports = ports
    this.#clients = clients
  }

  get hasHeavyWaiters(): boolean {
    return !this.#heavy.isEmpty
  }

  /** Charges the cost if the client may go ahead. Otherwise it is woken in a later iteration. */
  take(client: AdmittedClient, cost: number): boolean {
    const isHeavy = cost >= heavyCostMin
    const hasRoom = (isHeavy ? this.#hasHeavyRoom() : this.#hasLightRoom()) || this.#renews()
    const isTaken = isHeavy
      ? this.#heavy.take(client.heavyShare, cost, hasRoom, false)
      : this.#light.take(client.readShare, cost, hasRoom, this.#lightCost < iterationCostMax)
    if (!isTaken) this.#awaitTurnEnd()
    else if (isHeavy) this.#heavyCost += cost
    else this.#addLight(cost)
    return isTaken
  }

  /** Charges the work that a request has caused beyond what it took. */
  charge(client: AdmittedClient, cost: number, isHeavy: boolean): void {
    // The tag of a waiting client fixes its place in the queue.
    if (client.wait !== 'share') (isHeavy ? client.heavyShare : client.readShare).tag += cost
    if (isHeavy) this.#heavyCost += cost
    else this.#lightCost += cost
    if (cost >= sliceCost) this.#awaitTurnEnd()
  }

  remove({ readShare, heavyShare }: AdmittedClient): void {
    this.#light.remove(readShare)
    this.#heavy.remove(heavyShare)
  }

  /** Begins the next slices, and wakes the clients that fit into them. */
  turnEnded(): void {
    this.#heavyCost = this.#light.isEmpty
      ? 0
      : Math.max(0, Math.min(this.#heavyCost, debtMax) - this.#lightCost)
    this.#lightCost = 0
    this.#renewalAtMs = this.#ports.clock.nowMs + sliceMsMax
    this.#light.serve(this.#hasLightRoom)
    this.#heavy.serve(this.#hasHeavyRoom)
    if (!this.#light.isEmpty || !this.#heavy.isEmpty) this.#awaitTurnEnd()
  }

  /** Reads alone request no end of the iteration. Without one, the costs of many iterations would fill the slice and pause clients. */
  #addLight(cost: number): void {
    this.#lightCost += cost
    if (2 * this.#lightCost >= sliceCost * this.#clients.slack && this.#renewalAtMs !== Infinity)
      this.#awaitTurnEnd()
  }

  /** It happens at most once per iteration, because a long iteration makes a slice old too. */
  #renews(): boolean {
    if (this.#ports.clock.nowMs < this.#renewalAtMs) return false
    this.#lightCost = this.#heavyCost = 0
    this.#awaitTurnEnd()
    return true
  }

  #awaitTurnEnd(): void {
    this.#renewalAtMs = Infinity
    this.#ports.requestTurnEnd()
  }
}
