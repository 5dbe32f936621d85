/**
 * Routes all traffic between servers, and from clients to servers, through proxies in this process. Each server's zoo.cfg names the other
 * servers by its own proxy ports, so that the source of every connection is known.
 */
import assert from 'node:assert/strict'
import type { Prng } from '@quorate/simulator/prng'
import { freePorts } from '../../../harness/ports.ts'
import type { TcpProxy } from '../../../harness/tcp-proxy.ts'
import {
  type Address,
  type Condition,
  type FaultNetwork,
  type NetworkPlan,
  type Endpoint,
  roleOf,
  serverIds,
  type Link,
  type Impairment,
} from './fault-network.ts'
import { openRelay, RelayedLink } from './relay.ts'

const host = '127.0.0.1'

/** Of a server itself, or of the relays that lead to it. */
interface Ports {
  readonly client: number
  readonly quorum: number
  readonly election: number
}

export class RelayNetwork implements FaultNetwork {
  readonly description = 'TCP relays of this process on the loopback interface'
  readonly impairments: ReadonlySet<Impairment> = new Set(['delay', 'loss', 'throttle'])
  readonly missing: readonly string[] = []
  readonly #plan: NetworkPlan
  readonly #random: Prng
  readonly #own = new Map<number, Ports>()
  /** Keyed by source and destination. */
  readonly #relayed = new Map<string, Ports>()
  readonly #links = new Map<string, RelayedLink>()
  readonly #relays: TcpProxy[] = []

  private constructor(plan: NetworkPlan, random: Prng) {
    this.#plan = plan
    this.#random = random
  }

  static async create(plan: NetworkPlan, random: Prng): Promise<RelayNetwork> {
    const network = new RelayNetwork(plan, random)
    await network.#open()
    return network
  }

  async #open(): Promise<void> {
    const ids = serverIds(this.#plan)
    const pairs = ids.flatMap((to) =>
      [...ids, 'clients' as const].filter((from) => from !== to).map((from) => ({ from, to })),
    )
    const ports = [...(await freePorts(3 * (ids.length + pairs.length)))]
    const next = (): Ports => ({
      client: ports.pop()!,
      quorum: ports.pop()!,
      election: ports.pop()!,
    })
    for (const id of ids) this.#own.set(id, next())
    for (const { from, to } of pairs) this.#relayed.set(`${from}>${to}`, next())
    for (const { from, to } of pairs) {
      const relayed = this.#relayed.get(`${from}>${to}`)!
      const own = this.#own.get(to)!
      const names: readonly (keyof Ports)[] =
        from === 'clients' ? ['client'] : ['quorum', 'election']
      for (const name of names) {
        const plan = {
          port: relayed[name],
          targetPort: own[name],
          there: this.#link(from, to),
          back: this.#link(to, from),
          rewrite: from !== 'clients' && name === 'election' ? this.#dialBack(from, to) : undefined,
        }
        this.#relays.push(await openRelay(plan))
      }
    }
  }

  /** A Zab server dials back to the election address that its peer announces. The real one would bypass the relays and their faults. */
  #dialBack(from: number, to: number): readonly [string, string] {
    const real = `${host}:${this.#own.get(from)!.election}`
    const relayed = `${host}:${this.#relayed.get(`${to}>${from}`)!.election}`
    assert.equal(relayed.length, real.length)
    return [real, relayed]
  }

  serverLines(viewer: number): readonly string[] {
    return serverIds(this.#plan).map((id) => {
      const { quorum, election } = (
        id === viewer ? this.#own.get(id) : this.#relayed.get(`${viewer}>${id}`)
      )!
      const { client } = this.#own.get(id)!
      return `server.${id}=${host}:${quorum}:${election}:${roleOf(id, this.#plan)};${host}:${client}`
    })
  }

  clientAddress(server: number): Address {
    return { host, port: this.#relayed.get(`clients>${server}`)!.client }
  }

  wrapper(): readonly string[] {
    return []
  }

  async cut(links: readonly Link[]): Promise<void> {
    for (const { from, to } of links) this.#link(from, to).cut()
  }

  async impose({ impairment, server, severity }: Condition): Promise<void> {
    for (const other of [...serverIds(this.#plan), 'clients' as const]) {
      if (other === server) continue
      const link = this.#link(server, other)
      if (impairment === 'delay') link.delayMs = 20 + severity * 400
      else if (impairment === 'loss') link.lossChance = 0.05 + severity * 0.3
      else link.bytesPerSecond = 64_000 - severity * 48_000
    }
  }

  narrow({ from, to }: Link, bytesPerSecond: number): void {
    this.#link(from, to).bytesPerSecond = bytesPerSecond
  }

  async heal(): Promise<void> {
    for (const link of this.#links.values()) link.heal()
  }

  dispose(): void {
    for (const relay of this.#relays) relay.close()
  }

  #link(from: Endpoint, to: Endpoint): RelayedLink {
    const name = `${from}>${to}`
    const known = this.#links.get(name)
    if (known !== undefined) return known
    const link = new RelayedLink(this.#random.fork(name))
    this.#links.set(name, link)
    return link
  }
}
