/**
 * Moves the leaderships of a member: that of the root group on request, and all of them for a drain.
 *
 * 1. A successor is a voter that is caught up and does not drain.
 * 2. Only the leader checks a request, because only it knows who is caught up. Other members pass the request on.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import { isLearnerInSync } from '@quorate/consensus/quorum/health'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import type { GroupStatus } from '@quorate/partition/model/commands'
import type { Ensemble } from '../../ensemble/ensemble.ts'
import { monotonicMs } from '../../event-loop/timers.ts'
import { carefulAnswerMs } from '../../ensemble/peer-questions.ts'
import type { LogSink } from '../../logging/server-log.ts'
import type { PartitionHost } from '../../partitions/partition-host.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import { MaintenanceError, type MaintenanceErrorCode } from './maintenance-error.ts'
import { type Peers } from './peers.ts'

export interface Transfer {
  /** The IDs of the previous leader and of the new one. */
  readonly from: number
  readonly to: number
  /** From the start of the handover until the previous leader followed the new one. */
  readonly durationMs: number
}

/** The answer to the question `transfer`. */
type TransferAnswer = Transfer | { readonly code: MaintenanceErrorCode; readonly message: string }

export interface LeadershipParts {
  readonly ensemble: Ensemble
  readonly driver: ReplicaDriver
  readonly partitions: PartitionHost | undefined
  readonly peers: Peers
  readonly tickTimeMs: number
  readonly log: LogSink
}

interface LedGroup {
  readonly id: number
  /** The other voters that are caught up. */
  readonly successors: readonly number[]
}

const rootGroup = 0
const pollMs = 5
const transferMsMin = 10_000
/** A stop waits for the check. A member takes a second to report a slow disk, and the rest is for the link to it. */
const successorCheckMsMax = 2_000

/** The order of successors. `doubted`: it has not answered, or is in `quorate.leaderZone` but has failed its check. */
const Tier = { preferred: 0, ordinary: 1, doubted: 2 } as const

export class Leadership {
  readonly #parts: LeadershipParts
  readonly #serverId: number
  /** Followers whose quorum port was closed, as that of an Apache ZooKeeper follower is. */
  readonly #portlessIds = new Set<number>()

  constructor(parts: LeadershipParts) {
    this.#parts = parts
    this.#serverId = parts.ensemble.config.serverId
  }

  /** The root group's leader. Undefined unless this server serves under it, or is that leader. */
  get leaderId(): number | undefined {
    return this.#term?.leaderId
  }

  /** See `Maintenance.transferLeadership`. */
  async transfer(to: number | undefined): Promise<Transfer> {
    const { leaderId } = this
    if (leaderId === undefined || leaderId === this.#serverId) return await this.#transferOwn(to)
    const question = { type: 'transfer', to }
    const answer = await this.#parts.ensemble.questions.ask(leaderId, question, 2 * this.#limitMs)
    if (answer === 'unsupported')
      throw new MaintenanceError(
        'TRANSFER_UNSUPPORTED',
        `The leader, server ${this.#label(leaderId)}, does not accept transfer requests. It runs Apache ZooKeeper or an earlier release of Quorate. Restart it to elect another leader.`,
      )
    if (typeof answer === 'string')
      throw new MaintenanceError(
        answer === 'silent' ? 'TRANSFER_FAILED' : 'NO_LEADER',
        `The leader, server ${this.#label(leaderId)}, does not answer on its quorum port. Run "quorate status", and try again.`,
      )
    const result = answer as TransferAnswer
    if ('code' in result) throw new MaintenanceError(result.code, result.message)
    return result
  }

  /** Carries out the request that another member has passed on. */
  async answerTransfer(to: number | undefined): Promise<TransferAnswer> {
    try {
      return await this.#transferOwn(to)
    } catch (error) {
      if (!(error instanceof MaintenanceError)) throw error
      return { code: error.code, message: error.message }
    }
  }

  async ledGroups(): Promise<number[]> {
    return (await this.#led()).map(({ id }) => id)
  }

  /**
   * Spreads this server's leaderships over their successors, and resolves when it has stepped down.
   * @param isStopping keeps the leadership of each group that has no quorum without this server
   * @returns the groups whose handover has begun
   */
  async handOverAll(isStopping: boolean): Promise<number[]> {
    const led = await this.#led()
    const choose = await this.#chooser(led.flatMap(({ successors }) => successors))
    const begun = await Promise.all(
      led.map(async ({ id, successors }) => {
        const to = choose(successors)
        if (to === undefined || !(await this.#begin(id, to, isStopping))) return []
        await this.#until(async () => (await this.#leaderOf(id)) !== this.#serverId)
        return [id]
      }),
    )
    return begun.flat()
  }

  /** Whether this server's replicas of the groups all serve under a leader. */
  async haveLeaders(groups: readonly number[]): Promise<boolean> {
    return !(await Promise.all(groups.map((id) => this.#leaderOf(id)))).includes(undefined)
  }

  /** Whether a former follower that cannot be asked has recently been heard on the election port. */
  isElecting(serverId: number): boolean {
    const heardAtMs = this.#parts.driver.replica
      .engineStatus()
      ?.lastContactMsByServerId.get(serverId)
    return (
      this.#portlessIds.has(serverId) && monotonicMs() - (heardAtMs ?? -Infinity) < carefulAnswerMs
    )
  }

  /** Whether there is evidence that a voter in `quorate.leaderZone` would be a bad leader. */
  isHarmfulSuccessor(serverId: number): Promise<boolean> {
    const { driver } = this.#parts
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const timer = setTimeout(resolve, successorCheckMsMax, false).unref()
    driver.enter(() => driver.replica.isHarmfulSuccessor(serverId, resolve))
    return promise.finally(() => clearTimeout(timer))
  }

  async #transferOwn(requested: number | undefined): Promise<Transfer> {
    const from = this.#serverId
    const term = this.#term
    if (term?.leaderId !== from)
      throw new MaintenanceError(
        'NO_LEADER',
        `Server ${this.#label(from)} has no leader, or an election has just ended. Run "quorate status", and try again.`,
      )
    const { driver, ensemble } = this.#parts
    if (requested === from) {
      driver.enter(() => driver.replica.keepLeadership(term.epoch))
      return { from, to: from, durationMs: 0 }
    }
    const successor = await this.#successorFor(requested, this.#successorsIn(term))
    const startedAtMs = performance.now()
    if (!(await this.#begin(rootGroup, successor)))
      throw refused(
        `Server ${this.#label(from)} cannot hand over to server ${this.#label(successor)} now: the leadership is already changing, or too few other voters are in sync.`,
      )
    await this.#until(() => (this.#term?.epoch ?? term.epoch) !== term.epoch)
    const to = this.leaderId
    if (to !== undefined && to !== from && to === (requested ?? to)) {
      const durationMs = Math.round(performance.now() - startedAtMs)
      // The request tells the new leader that an administrator has chosen it.
      if (ensemble.config.leaderZone !== undefined)
        await ensemble.questions.ask(to, { type: 'transfer', to }, carefulAnswerMs)
      return { from, to, durationMs }
    }
    const outcome =
      to === undefined ? 'no leader has been elected yet' : `server ${this.#label(to)} leads`
    throw new MaintenanceError(
      'TRANSFER_FAILED',
      `Server ${this.#label(from)} began to hand over to server ${this.#label(successor)}, but ${outcome}. Check the log of server ${this.#label(successor)}.`,
    )
  }

  /** @throws MaintenanceError TRANSFER_REFUSED */
  async #successorFor(requested: number | undefined, caughtUp: readonly number[]): Promise<number> {
    const candidates = caughtUp.filter((id) => id === (requested ?? id))
    if (requested !== undefined && candidates.length === 0)
      throw refused(`Server ${this.#label(requested)} cannot lead: ${this.#obstacleOf(requested)}.`)
    const successor = (await this.#chooser(candidates))(candidates)
    if (successor !== undefined) return successor
    throw refused(
      requested === undefined
        ? 'No other voter can lead: each is down, not caught up, or draining.'
        : `Server ${this.#label(requested)} cannot lead: it is draining.`,
    )
  }

  #label(...serverIds: readonly number[]): string {
    return labelsIn(this.#parts.ensemble.memberships.committed, ...serverIds)
  }

  #obstacleOf(serverId: number): string {
    const { memberById, quorums } = this.#parts.ensemble.memberships.committed
    if (!memberById.has(serverId))
      return `it is not a member. The voters are ${this.#label(...quorums.voterIds)}`
    if (!quorums.isVoter(serverId)) return 'it is an observer'
    if (quorums.weightOf(serverId) === 0) return 'its weight is 0'
    return this.#term?.learners.some((learner) => learner.serverId === serverId) === true
      ? 'it has not caught up with the leader'
      : 'it is not connected to the leader as a voter'
  }

  /** Returns a function that picks among successors: first by {@link Tier}, then by the fewest picks. */
  async #chooser(
    ids: readonly number[],
  ): Promise<(successors: readonly number[]) => number | undefined> {
    const presenceById = await this.#parts.peers.survey(ids)
    for (const id of ids) if (presenceById.get(id) === 'unreachable') this.#portlessIds.add(id)
    const hasChoice = presenceById.size > 1
    const tierById = new Map<number, number>()
    await Promise.all(
      Array.from(presenceById, async ([id, presence]) =>
        tierById.set(
          id,
          hasChoice && presence === 'active' ? await this.#tierOf(id) : Tier.doubted,
        ),
      ),
    )
    const picked: number[] = []
    const rank = (id: number): number =>
      tierById.get(id)! * ids.length + picked.filter((it) => it === id).length
    return (successors) => {
      const [best] = successors
        .filter((id) => presenceById.get(id) !== 'draining')
        .toSorted((a, b) => rank(a) - rank(b))
      if (best !== undefined) picked.push(best)
      return best
    }
  }

  async #tierOf(serverId: number): Promise<number> {
    const { ensemble, peers } = this.#parts
    if (ensemble.config.leaderZone === undefined || peers.outsideIds.has(serverId))
      return Tier.ordinary
    return (await this.isHarmfulSuccessor(serverId)) ? Tier.doubted : Tier.preferred
  }

  async #led(): Promise<LedGroup[]> {
    const asked = (this.#parts.partitions?.hostedGroups ?? []).map(async (id) => {
      const status = await this.#statusOf(id)
      if (status?.leaderId !== this.#serverId) return []
      const others = status.voters.filter((it) => it !== this.#serverId)
      return [{ id, successors: others.filter((it) => status.caughtUp.includes(it)) }]
    })
    const led = (await Promise.all(asked)).flat()
    const term = this.#term
    if (term?.leaderId !== this.#serverId) return led
    return [{ id: rootGroup, successors: this.#successorsIn(term) }, ...led]
  }

  /** The voter with the longest log comes first. */
  #successorsIn({ learners }: EngineStatus): number[] {
    const { ensemble, tickTimeMs } = this.#parts
    const { quorums } = ensemble.memberships.committed
    return learners
      .filter(({ serverId }) => quorums.isVoter(serverId) && quorums.weightOf(serverId) > 0)
      .filter((it) => isLearnerInSync(it, { nowMs: monotonicMs(), tickTimeMs }))
      .toSorted((a, b) => b.ackedZxid - a.ackedZxid)
      .map(({ serverId }) => serverId)
  }

  async #begin(group: number, to: number, isStopping = false): Promise<boolean> {
    const { driver, partitions, log } = this.#parts
    const args = { to, isStopping }
    let hasBegun = false
    if (group === rootGroup)
      driver.enter(() => (hasBegun = driver.replica.transferLeadership(to, isStopping)))
    else hasBegun = !!(await partitions!.call(group, 'transferLeadership', args, this.#serverId))
    if (!hasBegun) return false
    const what = partitions === undefined ? '' : ` of group ${group}`
    const message = `Handing over the leadership${what} to server ${this.#label(to)}.`
    log.write({ level: 'info', code: 'TRANSFER_STARTED', message, fields: { group, to } })
    return true
  }

  async #leaderOf(group: number): Promise<number | undefined> {
    return group === rootGroup ? this.leaderId : (await this.#statusOf(group))?.leaderId
  }

  /** The status of this server's replica of a data group. */
  #statusOf(group: number): Promise<GroupStatus | undefined> {
    return this.#parts.partitions!.call(group, 'status', {}, this.#serverId)
  }

  /** Gives up after the limit of a transfer. */
  async #until(isDone: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + this.#limitMs
    while (!(await isDone()) && performance.now() < deadlineMs)
      await delay(pollMs, undefined, { ref: false })
  }

  get #limitMs(): number {
    return Math.max(transferMsMin, 3 * this.#parts.tickTimeMs)
  }

  /** Undefined between terms, and in read-only mode. */
  get #term(): EngineStatus | undefined {
    const { isServing, replica } = this.#parts.driver
    return isServing && replica.state !== 'read-only' ? replica.engineStatus() : undefined
  }
}

function refused(reason: string): MaintenanceError {
  return new MaintenanceError(
    'TRANSFER_REFUSED',
    `${reason} Run "quorate status" to see the state of each member.`,
  )
}
