/** The simulated network: its listeners, its connections and the links between hosts. */
import type { FaultKind } from '../faults/fault-counts.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { World } from '../world.ts'
import { calmConditions, type NetworkConditions } from './conditions.ts'
import { Endpoint, type Port, type WireTap } from './endpoint.ts'
import { Link } from './link.ts'

export interface DialHandler {
  opened(): void
  failed(cause: string): void
}

/** What a firewall does with a connection attempt. */
export type PortRule = 'refuse' | 'drop'

type Accept = (endpoint: Endpoint) => void

/** A connection attempt in progress. */
interface Dial {
  readonly near: Endpoint
  readonly target: Host
  readonly handler: DialHandler
}

/** The maximum delay before buffered traffic resumes on a healed link. It models retransmission backoff. */
const resumeUsMax = 100_000
/** The maximum lifetime of the extra connection of a duplicated dial. */
const twinLifeUsMax = 600_000
/** The pause before a kernel first repeats a connection request. It doubles with each attempt. */
const dialRetryUs = 1_000_000
/** The time after which TCP keepalive, as the servers configure it, ends an idle connection to an unreachable peer. */
const keepAliveUs = 20_000_000

export class Network {
  readonly conditions: NetworkConditions = { ...calmConditions }
  /** Sees what is sent on the connections that are opened from now on. */
  tap: WireTap | undefined
  /** The host that answers on the peer ports of the named one, if that has lost its address. */
  reusedAddress: ((hostName: string) => Host | undefined) | undefined
  readonly #world: World
  readonly #random: Prng
  readonly #hosts = new Map<string, Host>()
  readonly #listeners = new Map<string, { readonly life: number; readonly accept: Accept }>()
  readonly #links = new Map<string, Map<string, Link>>()
  readonly #quorumPortRules = new Map<Host, PortRule>()
  /** The dialling end of every connection that may still be open. */
  #connections: Endpoint[] = []
  #peerLinks: Endpoint[] = []
  #connectionCount = 0

  constructor(world: World, tap?: WireTap) {
    this.tap = tap
    this.#world = world
    this.#random = world.random.fork('network')
  }

  /** Connections that are open at their dialling end, oldest first. */
  get connections(): readonly Endpoint[] {
    this.#connections = this.#connections.filter(
      ({ isOver, life, host }) => !isOver && life === host.life,
    )
    return this.#connections
  }

  /** The ends that leaders and observer masters hold open, even if the learner is gone. */
  get learnerLinks(): readonly Endpoint[] {
    this.#peerLinks = this.#peerLinks.filter(
      ({ isOver, life, host }) => !isOver && life === host.life,
    )
    return this.#peerLinks.filter(({ port }) => port !== 'election')
  }

  addHost(host: Host): void {
    this.#hosts.set(host.name, host)
  }

  /** Accepts connections on the port until the host's process ends. Passing `undefined` stops listening. */
  listen(host: Host, accept: Accept | undefined, port: Port = 'client'): void {
    const place = `${host.name}:${port}`
    if (accept === undefined) this.#listeners.delete(place)
    else this.#listeners.set(place, { life: host.life, accept })
  }

  /** Applies to new connections and survives restarts of the host; `undefined` removes the rule. */
  filterQuorumPort(host: Host, rule: PortRule | undefined): void {
    if (rule === undefined) this.#quorumPortRules.delete(host)
    else this.#quorumPortRules.set(host, rule)
  }

  /** The link from one host to another. */
  link(from: string, to: string): Link {
    let fromHere = this.#links.get(from)
    if (fromHere === undefined) this.#links.set(from, (fromHere = new Map<string, Link>()))
    let link = fromHere.get(to)
    if (link === undefined) fromHere.set(to, (link = new Link(from, to)))
    return link
  }

  /** Blocks the link until {@link unblock}. A link that is already blocked keeps its original cause. */
  block(from: string, to: string, cause: FaultKind): void {
    this.link(from, to).blockedBy ??= cause
  }

  /** Unblocks the link if `cause` blocked it. Each stalled connection resumes after its own random delay. */
  unblock(from: string, to: string, cause: FaultKind): void {
    const link = this.link(from, to)
    if (link.blockedBy !== cause) return
    for (const goOn of link.unblock())
      this.#world.scheduler.after(
        this.#random.below(resumeUsMax),
        to,
        'receives delayed traffic from %',
        goOn,
        from,
      )
  }

  /**
   * Cuts the links as a firewall does: it resets and refuses connections, or drops all packets. In contrast to {@link block}, dropped
   * traffic waits for the sender's next retransmission.
   * @param links must include both directions
   * @returns a function that heals the links
   */
  cut(links: readonly Link[], rule: PortRule): () => void {
    const ends = this.connections
      .filter(({ host, peer }) => links.includes(this.link(host.name, peer!.host.name)))
      .flatMap((near) => [near, near.peer!])
    for (const link of links)
      Object.assign(link, rule === 'drop' ? { packetBytesMax: -1 } : { refuseChance: 1 })
    if (rule === 'refuse') for (const end of ends) end.fail('the connection was reset')
    const probes = this.#world.scheduler.after(keepAliveUs, 'network', 'ends keepalives', () => {
      for (const end of ends) end.keepAliveExpired()
    })
    return () => {
      probes.cancel()
      for (const link of links) Object.assign(link, { packetBytesMax: Infinity, refuseChance: 0 })
    }
  }

  /** The returned endpoint may be used once `opened` has been called. A host without power does not answer. */
  dial(from: Host, hostName: string, handler: DialHandler, port: Port = 'client'): Endpoint {
    const successor =
      port === 'client' || port === 'join' ? undefined : this.reusedAddress?.(hostName)
    const target = successor ?? this.#hosts.get(hostName)
    if (target === undefined) throw new Error(`unknown host ${hostName}`)
    const near = this.#endpoint(from, target, { isDialler: true, port })
    this.#ask({ near, target, handler })
    return near
  }

  /** Drops the connections of a process that has ended. Unless the machine lost power, its kernel resets them. */
  processEnded(host: Host, losesPower: boolean): void {
    for (const near of this.connections) {
      if (near.host === host) near.abandon(!losesPower)
      else if (near.peer?.host === host) near.peer.abandon(!losesPower)
    }
  }

  #ask(dial: Dial, pauseUs = 0): void {
    const { near, target } = dial
    this.#world.scheduler.after(
      pauseUs + this.#latencyUs(),
      target.name,
      'n% from % asks to connect',
      () => this.#answer(dial, pauseUs),
      near.connection,
      near.host.name,
    )
  }

  #answer(dial: Dial, pauseUs = 0): void {
    const { near, target } = dial
    const isGone = near.isOver || near.life !== near.host.life
    if (isGone || near.isSilent) return
    // TCP repeats an unanswered request, so a machine that restarts before the timeout receives it.
    const retryUs = Math.max(dialRetryUs, 2 * pauseUs)
    if (!target.isUp && retryUs >= this.conditions.dialTimeoutUs) return
    const link = this.link(near.host.name, target.name)
    if (!target.isUp || link.drops(0)) return this.#ask(dial, retryUs)
    if (link.blockedBy !== undefined) {
      this.#world.faults.hit(link.blockedBy)
      link.whenFree(() => this.#answer(dial))
      return
    }
    const isQuorumPort = near.port === 'quorum' || near.port === 'changes'
    const rule = isQuorumPort ? this.#quorumPortRules.get(target) : undefined
    if (rule !== undefined) {
      this.#world.faults.hit('network.block-quorum-port')
      if (rule === 'refuse') this.#tell(dial, true)
      return
    }
    const listener = this.#listeners.get(`${target.name}:${near.port}`)
    let isRefused = listener === undefined || listener.life !== target.life
    if (!isRefused && link.refuseChance > 0 && this.#random.chance(link.refuseChance)) {
      isRefused = true
      this.#world.faults.hit('network.refuse')
    }
    if (!isRefused && listener !== undefined) this.#connect(dial, listener.accept)
    this.#tell(dial, isRefused)
  }

  #connect({ near, target }: Dial, accept: Accept): void {
    const link = this.link(near.host.name, target.name)
    const isTwofold = link.duplicateChance > 0 && this.#random.chance(link.duplicateChance)
    const isTwinFirst = isTwofold && this.#random.chance(0.5)
    if (isTwinFirst) this.#acceptTwin(near, target, accept)
    this.#accept(near, target, accept)
    if (link.nextHandshakeDelayUs > 0) {
      this.#world.faults.hit('client.abandon-handshake')
      near.peer!.stall(link.nextHandshakeDelayUs)
      link.nextHandshakeDelayUs = 0
    }
    if (isTwofold && !isTwinFirst) this.#acceptTwin(near, target, accept)
  }

  #accept(near: Endpoint, target: Host, accept: Accept): void {
    const { connection, port } = near
    const far = this.#endpoint(target, near.host, { isDialler: false, port, connection })
    near.peer = far
    far.peer = near
    this.#connections.push(near)
    if (port === 'quorum' || port === 'observers' || port === 'election') this.#peerLinks.push(far)
    const accepted = (): void => {
      const server = target.name
      const client = near.host.name
      if (port === 'client') this.#world.observe({ type: 'accepted', server, client, connection })
      accept(far)
    }
    target.gate('input', 'n% is accepted', accepted, connection)
  }

  /** Duplicates the dial, like a kernel that thinks the first attempt was lost. Nothing ever reads from the duplicate's near end. */
  #acceptTwin(near: Endpoint, target: Host, accept: Accept): void {
    const twin = this.#endpoint(near.host, target, { isDialler: true, port: near.port })
    this.#world.faults.hit('network.duplicate-dial')
    if (this.#random.chance(0.5)) near.twin = twin
    near.host.note('n% is a duplicate of n%', twin.connection, near.connection)
    this.#accept(twin, target, accept)
    this.#world.scheduler.after(
      this.#random.between(1_000, twinLifeUsMax),
      near.host.name,
      'n% is dropped',
      () => twin.abandon(true),
      twin.connection,
    )
  }

  #tell({ near, target, handler }: Dial, isRefused: boolean): void {
    const back = this.link(target.name, near.host.name)
    const tell = (): void => {
      if (isRefused) handler.failed('the connection was refused')
      else if (!near.isOver) handler.opened()
    }
    const answer = (): void => {
      near.host.after(
        this.#latencyUs(),
        'input',
        isRefused ? 'n% to % is refused' : 'n% to % is open',
        tell,
        near.connection,
        target.name,
      )
    }
    if (back.blockedBy === undefined) return answer()
    this.#world.faults.hit(back.blockedBy)
    const { life } = near
    back.whenFree(() => {
      if (life === near.host.life) answer()
    })
  }

  #endpoint(
    host: Host,
    other: Host,
    end: { readonly isDialler: boolean; readonly port: Port; readonly connection?: number },
  ): Endpoint {
    return new Endpoint({
      connection: end.connection ?? ++this.#connectionCount,
      isDialler: end.isDialler,
      port: end.port,
      host,
      wayOut: this.link(host.name, other.name),
      wayIn: this.link(other.name, host.name),
      world: this.#world,
      random: this.#random,
      conditions: this.conditions,
      tap: this.tap,
    })
  }

  #latencyUs(): number {
    return this.#random.between(this.conditions.latencyLeastUs, this.conditions.latencyMostUs)
  }
}
