/**
 * Runs on every member while autoscaling is on. At each sample it reports the member's load if that has changed, and moves
 * connections to new servers. On the leader it also publishes the wanted number of observers.
 */
import { type Alarm, readAcl, type ZooKeeper } from '@quorate/client/core'
import { lenientText } from '@quorate/client/codecs/value-codec'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { AgentPorts, LeaderReport } from '../agent/agent-ports.ts'
import { type RegistryState, withDecision } from '../registry/registry-state.ts'
import type { Registry } from '../registry/registry.ts'
import {
  type LoadCounters,
  type LoadReport,
  readUtilizationBetween,
  ReportFilter,
} from './load-report.ts'
import { formatLoadTable, loadPath, type LoadTable, parseLoadTable } from './load-table.ts'
import {
  ensembleLoadOf,
  type LoadPolicy,
  ObserverDemand,
  type WantedObservers,
} from './observer-demand.ts'
import { Rebalancer } from './rebalancer.ts'

export interface LoadEvent {
  readonly level: 'info' | 'warn'
  readonly code: 'AUTOSCALE_CHANGED' | 'AUTOSCALE_FAILED' | 'CONNECTIONS_SHED'
  readonly message: string
}

export interface LoadPorts extends Pick<
  AgentPorts,
  'clock' | 'wallMs' | 'membership' | 'leader' | 'readLocal'
> {
  /** This server's copy of the registry. */
  registry(): RegistryState | undefined
  withClient<T>(work: (client: ZooKeeper, registry: Registry) => Promise<T>): Promise<T>
  counters(): LoadCounters
  clients(): Pick<LoadReport, 'connections' | 'acceptsClients'>
  /** Begins to move up to `count` clients to other servers. @returns the number of moves that have begun */
  moveClients(count: number): number
  log(event: LoadEvent): void
}

export interface LoadStatus {
  /** Undefined until a leader has published it, and while this server does not serve. */
  readonly wantedObservers: number | undefined
  readonly min: number
  readonly max: number
  /** Of this server, from 0 to 1. */
  readonly readUtilization: number
}

const samplesPerSustain = 6
/** The weight of the newest sample in the moving average. */
const smoothing = 0.5

export class LoadAgent {
  readonly #serverId: number
  readonly #policy: LoadPolicy
  readonly #ports: LoadPorts
  readonly #filter: ReportFilter
  readonly #rebalancer: Rebalancer
  #term: { readonly epoch: number; readonly demand: ObserverDemand } | undefined
  #counters: LoadCounters | undefined
  #readUtilization = 0
  #alarm: Alarm | undefined
  #isStopped = false

  constructor(serverId: number, policy: LoadPolicy, ports: LoadPorts) {
    this.#serverId = serverId
    this.#policy = policy
    this.#ports = ports
    this.#filter = new ReportFilter(policy.targetUtilization)
    this.#rebalancer = new Rebalancer(serverId)
  }

  start(): void {
    if (this.#isStopped) return
    const intervalMs = Math.ceil(this.#policy.sustainMs / samplesPerSustain)
    this.#alarm = this.#ports.clock.wakeAfter(intervalMs, () => void this.#run())
  }

  stop(): void {
    this.#isStopped = true
    this.#alarm?.cancel()
  }

  status(): LoadStatus {
    const isServing = this.#ports.membership() !== undefined
    return {
      wantedObservers: isServing ? this.#ports.registry()?.wantedObservers : undefined,
      min: this.#policy.minObservers,
      max: this.#policy.maxObservers,
      readUtilization: this.#readUtilization,
    }
  }

  async #run(): Promise<void> {
    try {
      await this.#sample()
    } catch (error) {
      // An election interrupts writes, which is not worth a warning.
      if (!this.#isStopped && this.#ports.membership() !== undefined) {
        const message = `Cannot publish the load: ${(error as Error).message}`
        this.#ports.log({ level: 'warn', code: 'AUTOSCALE_FAILED', message })
      }
    }
    this.start()
  }

  async #sample(): Promise<void> {
    const ports = this.#ports
    const membership = ports.membership()
    const registry = membership && ports.registry()
    if (!membership?.memberById.has(this.#serverId) || registry === undefined) {
      this.#counters = undefined
      return
    }
    const own = this.#measure()
    const data = ports.readLocal(loadPath)
    const table = parseLoadTable(data === undefined ? '' : utf8Decode(data))
    if (this.#policy.rebalances && own.acceptsClients) this.#rebalance(table, own.connections)

    const leader = ports.leader()
    const goneIds = leader === undefined ? [] : this.#goneIds(table, membership, leader)
    const live = new Map([...table].filter(([id]) => !goneIds.includes(id)))
    const wanted =
      leader &&
      this.#demandOf(leader).decide(
        ensembleLoadOf(live.set(this.#serverId, own), membership),
        registry.wantedObservers,
        ports.clock.nowMs(),
      )
    if (wanted !== undefined) await this.#publish(wanted, registry.wantedObservers)
    const isDue = this.#filter.shouldReport(own, table.get(this.#serverId))
    if (isDue || goneIds.length > 0) await this.#store(own, goneIds)
  }

  #measure(): LoadReport {
    const before = this.#counters
    const after = this.#ports.counters()
    this.#counters = after
    const sample = before === undefined ? 0 : readUtilizationBetween(before, after)
    this.#readUtilization += (sample - this.#readUtilization) * smoothing
    const readUtilization = Math.round(this.#readUtilization * 1_000) / 1_000
    return { readUtilization, ...this.#ports.clients() }
  }

  #rebalance(table: LoadTable, connections: number): void {
    const count = this.#rebalancer.round(table, connections)
    const movedCount = count > 0 ? this.#ports.moveClients(count) : 0
    if (movedCount === 0) return
    const message = `Moving up to ${movedCount} of ${connections} client connections, so that a new server gets its share.`
    this.#ports.log({ level: 'info', code: 'CONNECTIONS_SHED', message })
  }

  /** The clients of a server that has stopped or left are on other servers by now, and must not be counted twice. */
  #goneIds(table: LoadTable, { memberById }: Membership, leader: LeaderReport): number[] {
    return [...table.keys()].filter((id) => {
      const member = memberById.get(id)
      if (member === undefined) return true
      if (id === this.#serverId || (leader.hasHiddenObservers && !member.isVoter)) return false
      return !leader.peers.some((peer) => peer.id === id)
    })
  }

  #demandOf({ epoch }: LeaderReport): ObserverDemand {
    if (this.#term?.epoch !== epoch)
      this.#term = { epoch, demand: new ObserverDemand(this.#policy) }
    return this.#term.demand
  }

  async #publish({ count, reason }: WantedObservers, before: number | undefined): Promise<void> {
    const message = `The ensemble wants ${count} ${count === 1 ? 'observer' : 'observers'}: ${reason}.`
    const decision = { atMs: this.#ports.wallMs(), action: 'scale', reason: message } as const
    const { wantedObservers } = await this.#ports.withClient((_, registry) =>
      registry.update((state) =>
        // Another number means that a newer leader has decided meanwhile.
        state.wantedObservers === before
          ? withDecision({ ...state, wantedObservers: count }, decision)
          : state,
      ),
    )
    if (wantedObservers === count)
      this.#ports.log({ level: 'info', code: 'AUTOSCALE_CHANGED', message })
  }

  async #store(own: LoadReport, goneIds: readonly number[]): Promise<void> {
    const change = (text: string | undefined): string => {
      const kept = [...parseLoadTable(text ?? '')].filter(([id]) => !goneIds.includes(id))
      return formatLoadTable(new Map(kept).set(this.#serverId, own))
    }
    await this.#ports.withClient((client) =>
      client.update(loadPath, change, { create: { acl: readAcl }, codec: lenientText }),
    )
  }
}
