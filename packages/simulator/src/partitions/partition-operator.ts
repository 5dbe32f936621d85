/**
 * Acts during the load bursts of a partitioned run: moves subtrees, delays replicas, changes leaders and the membership, reconnects clients
 * and ends sessions.
 */
import type { GroupId } from '@quorate/partition/model/records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { superCredentials } from '../client/super-user.ts'
import type { Endpoint } from '../network/endpoint.ts'
import type { Prng } from '../prng.ts'
import { tenantUnits } from '../workload/tenants.ts'
import { usPerMs } from '../world.ts'
import type { ScriptedClient } from './bed/scripted-client.ts'
import { workloadUnits } from './model/units.ts'
import type { PartitionedEnsemble } from './partitioned-ensemble.ts'
import { lastingUnits, passingUnits } from './workload/areas.ts'
import type { Burst, Bursts } from './workload/bursts.ts'

/** The limit for overlapping delays of one link. A longer one is a fault: it can make a client with the shortest timeout leave. */
const delayMsMax = 120

export class PartitionOperator {
  readonly #ensemble: PartitionedEnsemble
  readonly #random: Prng
  readonly #clients: readonly ScriptedClient[]
  /** Each link's latest period of delay. */
  readonly #delays = new WeakMap<Endpoint, { sinceUs: number; untilUs: number }>()
  #burst: Burst | undefined

  /** @param clients the clients that the operator may reconnect, and whose sessions it may end */
  constructor(ensemble: PartitionedEnsemble, clients: readonly ScriptedClient[]) {
    this.#ensemble = ensemble
    this.#clients = clients
    this.#random = ensemble.runner.world.random.fork('operator')
  }

  async run(bursts: Bursts): Promise<void> {
    const random = this.#random
    const actions = [
      { what: 'moves a unit', countMax: random.pick([2, 4, 6]), act: () => this.#move() },
      { what: 'moves a unit of real clients', countMax: 2, act: () => this.#moveWorkload() },
      { what: 'delays a replica', countMax: random.pick([6, 12, 20]), act: () => this.#lag() },
      { what: 'delays a link', countMax: random.pick([0, 4, 10]), act: () => this.#stall() },
      { what: 'reconnects', countMax: random.pick([0, 2, 5]), act: () => this.#reconnect() },
      { what: 'ends a session', countMax: random.pick([0, 1, 2]), act: () => this.#endSession() },
      { what: 'changes a leader', countMax: random.pick([0, 1, 1]), act: () => this.#elect() },
    ]
    const plan = (withinMs: number, { what, act }: (typeof actions)[number]): void => {
      this.#ensemble.runner.scheduler.after(random.below(withinMs * usPerMs), 'operator', what, act)
    }
    // Subtree moves and session closes have short steps, so an action at a random time would rarely fall between two steps.
    const stepChance = random.pick([0, 0.05, 0.15])
    const observer = (): void => {
      if (random.chance(stepChance)) plan(3, random.pick(actions.slice(0, -1)))
    }
    this.#ensemble.stepObservers.add(observer)
    while ((this.#burst = await bursts.next()) !== undefined) {
      const { durationMs } = this.#burst
      for (const action of actions)
        for (let left = random.between(0, action.countMax); left > 0; left--)
          plan(durationMs, action)
      await this.#ensemble.runner.sleep(durationMs)
    }
    this.#ensemble.stepObservers.delete(observer)
  }

  /**
   * Changes the root group's membership by one server. A server joins as a voter or an observer. It leaves in two steps, as the manual
   * advises: it becomes an observer, and is removed when the balancer has moved its replicas away.
   */
  async reconfigure(client: ScriptedClient): Promise<void> {
    const ensemble = this.#ensemble
    const random = this.#random
    await client.ask({ type: 'auth', credentials: superCredentials })
    const { reconfiguration, leader } = ensemble.root
    const membership = leader?.membership
    if (membership === undefined || !reconfiguration.mayChange()) return
    const { version, memberById, quorums } = membership
    const spares = reconfiguration.servers.filter(({ serverId }) => !memberById.has(serverId))
    const { serverId, addresses, clientAddress } = random.pick([
      ...spares,
      ...reconfiguration.servers,
    ])
    const isVoter = quorums.isVoter(serverId)
    if (isVoter && quorums.voterIds.length <= 3) return
    const isHost = [...ensemble.chronicle.groupRecords.values()].some(({ hosts }) =>
      hosts.includes(serverId),
    )
    const role = isVoter || random.chance(0.2) ? 'observer' : 'participant'
    const isLeaving = memberById.has(serverId) && !isVoter && !isHost && random.chance(0.5)
    const change = isLeaving
      ? { leaving: String(serverId) }
      : { joining: `${addresses}:${role};${clientAddress}` }
    const { err } = await client.ask({ type: 'reconfig', version, ...change })
    if (err === ErrorCode.Ok) ensemble.runner.world.reported('PARTITIONS reconfigurations')
  }

  #move(): void {
    const random = this.#random
    const busy = this.#burst?.areas.filter((area) => lastingUnits.includes(area))
    if (busy === undefined) return
    // Keeper's writes create and remove the top nodes of the passing units.
    if (this.#ensemble.runner.world.hasKeeperApi === true) busy.push(...passingUnits)
    busy.push(...tenantUnits.filter((unit) => this.#ensemble.chronicle.tree.nodes.has(unit)))
    const unit = random.pick(random.chance(0.85) ? busy : [...lastingUnits, ...passingUnits])
    random.pick(this.#ensemble.machines).requestMove(unit, this.#pickGroup())
  }

  #moveWorkload(): void {
    const { chronicle, machines } = this.#ensemble
    const units = workloadUnits.filter((unit) => chronicle.tree.nodes.has(unit))
    if (this.#burst === undefined || units.length === 0) return
    this.#random.pick(machines).requestMove(this.#random.pick(units), this.#pickGroup())
  }

  /** Delays a busy replica for less than any timeout. Ordering bugs across groups appear only while a replica lags. */
  #lag(): void {
    const ensemble = this.#ensemble
    const random = this.#random
    const area = this.#burst && random.pick(this.#burst.areas)
    const record = area === undefined ? undefined : ensemble.chronicle.unitRecords.get(area)
    const group = random.pick([record?.group ?? 0, record?.move?.to ?? record?.group ?? 0])
    const { serverId } = random.pick(ensemble.machines)
    const link = ensemble.traffic.leaderLinkOf(serverId, random.chance(0.2) ? 0 : group)
    this.#delay(link, random.between(10, 60))
  }

  /** Stalls one connection between servers, which may delay acknowledgements, forwarded writes or routed client requests. */
  #stall(): void {
    const connections = this.#ensemble.runner.network.connections.filter(
      ({ port }) => port === 'quorum',
    )
    if (connections.length === 0) return
    const near = this.#random.pick(connections)
    const end = this.#random.chance(0.5) ? near : near.peer
    if (end !== undefined) this.#delay(end, this.#random.between(10, 80))
  }

  #delay(end: Endpoint | undefined, durationMs: number): void {
    if (end === undefined) return
    const { nowUs } = this.#ensemble.runner.scheduler
    const last = this.#delays.get(end)
    const sinceUs = last !== undefined && last.untilUs >= nowUs ? last.sinceUs : nowUs
    const untilUs = nowUs + durationMs * usPerMs
    if (untilUs - sinceUs > delayMsMax * usPerMs) return
    this.#delays.set(end, { sinceUs, untilUs })
    end.stall(durationMs * usPerMs)
  }

  #reconnect(): void {
    if (this.#clients.length === 0) return
    const { process } = this.#random.pick(this.#clients)
    process.host.gate('input', 'leaves its server', () => process.reconnect())
  }

  /** Ends a session directly. A real expiry needs a long silence, after which the client rarely has a write in flight. */
  #endSession(): void {
    if (this.#clients.length === 0) return
    const { session } = this.#random.pick(this.#clients)
    if (session !== undefined) this.#ensemble.endSession(session)
  }

  #elect(): void {
    const group = this.#pickGroup()
    const leader = this.#ensemble.leaderOf(group)
    const transfer = (): void => {
      leader?.replicas.get(group)?.replica?.transferLeadership()
    }
    leader?.host.gate('input', 'hands over the leadership of group %', transfer, group)
  }

  #pickGroup(): GroupId {
    return this.#random.pick(this.#ensemble.groupIds)
  }
}
