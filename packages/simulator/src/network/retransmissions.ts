/**
 * What one end of a connection has sent since its link dropped a packet.
 *
 * 1. Nothing overtakes a dropped packet.
 * 2. The pause between two attempts doubles, as in Linux. A connection therefore stays silent for long after a long outage has ended.
 */
import type { Host } from '../host.ts'
import type { Scheduler } from '../scheduler.ts'
import type { Link } from './link.ts'

const timeoutUsMin = 200_000
const timeoutUsMax = 120_000_000

interface Sender {
  readonly host: Host
  readonly connection: number
  readonly wayOut: Link
}

export class Retransmissions {
  readonly #scheduler: Scheduler
  readonly #sender: Sender
  readonly #packets: { readonly length: number; readonly send: () => void }[] = []

  constructor(scheduler: Scheduler, sender: Sender) {
    this.#scheduler = scheduler
    this.#sender = sender
  }

  get isPending(): boolean {
    return this.#packets.length > 0
  }

  add(length: number, send: () => void): void {
    if (this.#packets.push({ length, send }) === 1) this.#retryAfter(timeoutUsMin)
  }

  #retryAfter(timeoutUs: number): void {
    const { host, connection, wayOut } = this.#sender
    const packets = this.#packets
    const retry = (): void => {
      if (!host.isUp) return
      while (this.isPending && !wayOut.drops(packets[0]!.length)) packets.shift()!.send()
      if (this.isPending) this.#retryAfter(Math.min(2 * timeoutUs, timeoutUsMax))
    }
    this.#scheduler.after(timeoutUs, host.name, 'n% retransmits', retry, connection)
  }
}
