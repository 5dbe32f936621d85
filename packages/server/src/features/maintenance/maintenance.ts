/**
 * Planned maintenance of one server: leadership transfers, drains, and the drain that precedes a stop.
 *
 * 1. A drain refuses new clients first, then hands over the leaderships, and moves the clients only when the new leaders serve.
 * 2. Until it is undone, a drain also hands over each leadership that the server wins.
 * 3. The drain before a stop never fails, and ends by its deadline. It waits for a leader only while one can be elected.
 *
 * Compatibility: a stop signal drains the server first. Apache ZooKeeper exits at once.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import type { Ensemble } from '../../ensemble/ensemble.ts'
import { carefulAnswerMs, type Questions } from '../../ensemble/peer-questions.ts'
import type { LogSink } from '../../logging/server-log.ts'
import type { ServerHealth } from '../../monitoring/server-health.ts'
import type { ConnectionShedding } from '../../network/client-port/connection-shedding.ts'
import type { PartitionHost } from '../../partitions/partition-host.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import { Leadership, type Transfer } from './leadership.ts'
import { MaintenanceError } from './maintenance-error.ts'
import { healthAnswerOf, Peers, type PeerState, promptAnswerMs } from './peers.ts'

export interface DrainStatus {
  /** `drained`: no client is left, and no leadership, unless no other server has taken it by the deadline. */
  readonly state: 'active' | 'draining' | 'drained'
  /** The network connections that have a session. */
  readonly clientCount: number
  /** During a drain, the groups that this server still leads. 0 is the root group, or the ensemble if it is not partitioned. */
  readonly ledGroups: number[]
  /** The warning that `force` overrode. */
  readonly warning: string | null
}

export interface MaintenanceParts {
  readonly tickTimeMs: number
  /** Undefined on a standalone server. */
  readonly ensemble: Ensemble | undefined
  readonly driver: ReplicaDriver
  readonly partitions: PartitionHost | undefined
  readonly health: ServerHealth
  readonly shedding: ConnectionShedding
  /** Undefined unless backups are scheduled. */
  readonly backups?: { flush(): Promise<void> | undefined } | undefined
  readonly log: LogSink
}

interface Drain {
  readonly warning: string | null
  readonly deadlineMs: number
  ledGroups: number[]
  isComplete: boolean
}

const pollMs = 5
/** The interval at which a drained server checks whether it leads again. */
const watchIntervalMs = 100
/** The pause doubles with each attempt to hand over, so that a server whose successors cannot lead causes few elections. */
const handoverPauseMsMax = 10_000

export class Maintenance {
  /** What this member answers to the others. It is unsupported, and may change in any release. */
  readonly questions: Questions = {
    state: () => this.#peerState(),
    transfer: ({ to }) =>
      to === undefined || typeof to === 'number' ? this.#leadership?.answerTransfer(to) : undefined,
  }
  readonly #parts: MaintenanceParts
  /** Both are undefined on a standalone server. */
  readonly #peers: Peers | undefined
  readonly #leadership: Leadership | undefined
  readonly #closed = Promise.withResolvers<void>()
  #drain: Drain | undefined
  #stopping: Promise<void> | undefined
  /** Peers see a drain while it is being checked, so that two simultaneous drains cannot both count on the other server. */
  #checkCount = 0
  /** An undo also cancels a drain that is still being checked. */
  #undoCount = 0
  #isClosed = false

  constructor(parts: MaintenanceParts) {
    const { ensemble } = parts
    this.#parts = parts
    if (ensemble === undefined) return
    const peers = new Peers(ensemble)
    this.#peers = peers
    this.#leadership = new Leadership({ ...parts, ensemble, peers })
  }

  get status(): DrainStatus {
    const drain = this.#drain
    const { clientCount } = this.#parts.shedding
    if (drain === undefined) return { state: 'active', clientCount, ledGroups: [], warning: null }
    const { ledGroups, warning, isComplete } = drain
    const state = isComplete && clientCount === 0 ? 'drained' : 'draining'
    return { state, clientCount, ledGroups, warning }
  }

  /**
   * Moves the leadership of the ensemble, or of its root group if it is partitioned. It works on any member, and resolves when the new
   * leader serves. If `to` already leads, nothing changes.
   * @param options `to`: the ID of the next leader. Default: a voter that is caught up.
   * @throws MaintenanceError NO_LEADER, TRANSFER_UNSUPPORTED, TRANSFER_REFUSED, TRANSFER_FAILED
   */
  async transferLeadership(options: { readonly to?: number | undefined } = {}): Promise<Transfer> {
    if (this.#leadership !== undefined) return await this.#leadership.transfer(options.to)
    const message = 'This server is standalone, so no other server can lead.'
    throw new MaintenanceError('TRANSFER_UNSUPPORTED', message)
  }

  /**
   * Begins to drain this server; {@link status} shows the progress. The server keeps voting. The drain lasts until {@link undoDrain} or
   * a restart. Repeating the call is harmless.
   * @param options `force`: drain even if stopping this server would lose a quorum
   * @throws MaintenanceError DRAIN_UNSAFE
   */
  async drain(options: { readonly force?: boolean | undefined } = {}): Promise<DrainStatus> {
    if (this.#drain !== undefined) return this.status
    const undoCount = this.#undoCount
    this.#checkCount++
    const warning = await this.#quorumLoss()
    this.#checkCount--
    if (this.#drain !== undefined || this.#isClosed || undoCount !== this.#undoCount)
      return this.status
    if (warning !== undefined && options.force !== true)
      throw new MaintenanceError('DRAIN_UNSAFE', warning)
    const message = `Draining at the request of an administrator. ${warning ?? ''}`.trim()
    this.#parts.log.write({ level: warning ? 'warn' : 'info', code: 'DRAIN_STARTED', message })
    void this.#keepDrained(this.#begin(warning ?? null))
    return this.status
  }

  /**
   * Makes this an ordinary server again. Clients and leaderships do not come back by themselves, except through rebalancing and
   * `quorate.leaderZone`.
   * @throws MaintenanceError SERVER_STOPPING
   */
  undoDrain(): DrainStatus {
    if (this.#stopping !== undefined)
      throw new MaintenanceError('SERVER_STOPPING', 'The server is stopping. Start it again.')
    this.#undoCount++
    if (this.#drain === undefined) return this.status
    this.#drain = undefined
    this.#parts.shedding.resume('maintenance')
    const message = 'The drain was undone. This server accepts clients and may lead again.'
    this.#parts.log.write({ level: 'info', code: 'DRAIN_UNDONE', message })
    return this.status
  }

  /**
   * Drains without a check, for at most `quorate.drainTimeout`, after at most a second for archiving the log. Call `stop()` afterwards. It
   * never rejects.
   */
  drainForStop(): Promise<void> {
    const drain = (): Promise<void> => this.#drainForStop()
    return (this.#stopping ??= this.#parts.backups?.flush()?.then(drain) ?? drain())
  }

  /** Whether this or another member drains. Also true if the member is too slow to answer. */
  async isDraining(serverId: number): Promise<boolean> {
    const { ensemble, shedding } = this.#parts
    if (serverId === ensemble?.config.serverId) return shedding.isDraining
    const presence = await this.#peers?.presenceOf(serverId)
    return presence === 'draining' || presence === 'silent'
  }

  /**
   * Whether a member should not be given a leadership: it drains, is outside `quorate.leaderZone` unlike one of the `voters`, or is inside
   * it and would be a bad leader.
   */
  async declinesLeadership(serverId: number, voters?: readonly number[]): Promise<boolean> {
    const config = this.#parts.ensemble?.config
    const isOutside = (id: number): boolean =>
      id === config?.serverId
        ? config.leaderZone?.isOwn === false
        : this.#peers?.outsideIds.has(id) === true
    if (await this.isDraining(serverId)) return true
    if (!isOutside(serverId))
      return (
        serverId !== config?.serverId && !!(await this.#leadership?.isHarmfulSuccessor(serverId))
      )
    if (voters === undefined) return true
    await this.#peers?.survey(voters.filter((id) => id !== serverId && id !== config?.serverId))
    return !voters.every(isOutside)
  }

  /** The server has begun to stop. */
  close(): void {
    this.#isClosed = true
    this.#closed.resolve()
  }

  #peerState(): PeerState {
    const { shedding, health } = this.#parts
    const isPreferred = health.leaderZone?.isOwn
    const isDraining = shedding.isDraining || this.#checkCount > 0
    return { isDraining, isPreferred, ...healthAnswerOf(health.groups) }
  }

  async #quorumLoss(): Promise<string | undefined> {
    const { ensemble, health, partitions } = this.#parts
    if (ensemble === undefined)
      return 'This server is standalone, so its clients have no other server to move to.'
    const { serverId } = ensemble.config
    const { committed, lastSeen } = ensemble.memberships
    if (partitions === undefined && !lastSeen.quorums.isVoter(serverId))
      if (!committed.quorums.isVoter(serverId)) return undefined
    const unknown = `Cannot tell whether a quorum remains if server ${labelsIn(committed, serverId)} stops`
    const { leaderId } = this.#leadership!
    if (leaderId === undefined) return `${unknown}: it has no leader.`
    const groups = leaderId === serverId ? health.groups : await this.#peers!.groupsAt(leaderId)
    if (groups !== undefined) return await this.#peers!.quorumLoss(groups)
    return `${unknown}: the leader, server ${labelsIn(committed, leaderId)}, did not report the ensemble's health. Apache ZooKeeper and earlier releases of Quorate do not report it.`
  }

  #begin(warning: string | null): Drain {
    const { shedding } = this.#parts
    const deadlineMs = performance.now() + shedding.timeoutMs
    shedding.refuseClients('maintenance')
    this.#parts.ensemble?.unfit.fill(1)
    return (this.#drain = { warning, deadlineMs, ledGroups: [], isComplete: false })
  }

  #isCurrent(drain: Drain): boolean {
    return this.#drain === drain && !this.#isClosed
  }

  async #keepDrained(drain: Drain): Promise<void> {
    const { shedding, log } = this.#parts
    await this.#handOver(drain)
    if (!this.#isCurrent(drain)) return
    void this.#keepHandingOver(drain)
    // A handshake that was in progress at the start may add a client later.
    for (; this.#isCurrent(drain); await pause(watchIntervalMs)) {
      await this.#moveClients(drain)
      const { ledGroups, deadlineMs, isComplete } = drain
      if (isComplete || !this.#isCurrent(drain) || shedding.clientCount > 0) continue
      if (ledGroups.length > 0 && performance.now() < deadlineMs) continue
      drain.isComplete = true
      const rest = ledGroups.length === 0 ? 'and does not lead' : 'but no other server can lead now'
      const message = `This server is drained. It has no clients, ${rest}.`
      log.write({ level: 'info', code: 'DRAIN_COMPLETED', message, fields: { ledGroups } })
    }
  }

  async #keepHandingOver(drain: Drain): Promise<void> {
    const leadership = this.#leadership
    if (leadership === undefined) return
    for (let pauseMs = watchIntervalMs, dueAtMs = 0; this.#isCurrent(drain);) {
      drain.ledGroups = await leadership.ledGroups()
      if (drain.ledGroups.length > 0 && performance.now() >= dueAtMs && this.#isCurrent(drain)) {
        await leadership.handOverAll(this.#stopping !== undefined)
        pauseMs = Math.min(2 * pauseMs, handoverPauseMsMax)
        dueAtMs = performance.now() + pauseMs
      }
      await pause(watchIntervalMs)
    }
  }

  async #drainForStop(): Promise<void> {
    const { timeoutMs } = this.#parts.shedding
    if (timeoutMs === 0) return
    const drain = this.#begin(this.#drain?.warning ?? null)
    const run = async (): Promise<void> => {
      await this.#handOver(drain)
      const hadClients = this.#parts.shedding.clientCount > 0
      // There is no pace, because the clients of a stopped server would all reconnect at once too.
      await this.#moveClients(drain, 0)
      if (hadClients && this.#isCurrent(drain)) await this.#handOver(drain)
    }
    const { promise: closed } = this.#closed
    await Promise.race([run(), this.#untilLeaderless(drain), pause(timeoutMs), closed])
  }

  /** Resolves when the new leaders serve. Clients that move before that would be refused by the other servers. */
  async #handOver(drain: Drain): Promise<void> {
    const { shedding, driver } = this.#parts
    const leadership = this.#leadership
    if (leadership === undefined) return
    const limitMs = drain.deadlineMs - shedding.timeoutMs / 2
    const waits = (untilMs: number): boolean =>
      this.#isCurrent(drain) && performance.now() < untilMs
    while (!driver.isServing && shedding.clientCount > 0 && waits(limitMs)) await pause(pollMs)
    drain.ledGroups = await leadership.ledGroups()
    if (drain.ledGroups.length === 0 || !this.#isCurrent(drain)) return
    const groups = await leadership.handOverAll(this.#stopping !== undefined)
    // Without clients, the server stays only a moment, so that its vote can shorten the election.
    const briefMs = performance.now() + promptAnswerMs
    while (!(await leadership.haveLeaders(groups)))
      if (waits(shedding.clientCount > 0 ? limitMs : briefMs)) await pause(pollMs)
      else break
    drain.ledGroups = await leadership.ledGroups()
  }

  async #moveClients(drain: Drain, durationMs?: number): Promise<void> {
    const { shedding } = this.#parts
    if (shedding.clientCount === 0) return
    const hasOtherServers = (await this.#peers?.mayTakeClients()) ?? false
    if (!this.#isCurrent(drain)) return
    const timeoutMs = drain.deadlineMs - performance.now()
    await shedding.drain({ cause: 'maintenance', hasOtherServers, durationMs, timeoutMs })
  }

  /** Resolves when this server has had no leader for a while, and too few voters respond to elect one. */
  async #untilLeaderless(drain: Drain): Promise<void> {
    const { driver } = this.#parts
    // A server that has a leader at first expects an election, most often its own handover's, so slow peers get more time.
    const timeoutMs = driver.isServing ? carefulAnswerMs : promptAnswerMs
    for (; this.#isCurrent(drain); await pause(4 * pollMs)) {
      if (driver.isServing || this.#peers === undefined) continue
      // Most elections end within this pause.
      await pause(promptAnswerMs / 2)
      if (driver.isServing) continue
      const mayElect = await this.#peers.mayElect(timeoutMs, (id) =>
        this.#leadership!.isElecting(id),
      )
      if (!mayElect && !driver.isServing) return
    }
  }
}

/** It does not keep the process of a stopped server alive. */
function pause(delayMs: number): Promise<void> {
  return delay(delayMs, undefined, { ref: false })
}
