/** Decides whether the server is ready and how many servers can fail. Probes, four-letter words, metrics and the API all use it. */
import type { Agent } from '@quorate/cluster/agent/agent'
import { HierarchicalQuorums } from '@quorate/consensus/quorum/hierarchical-quorums'
import { ensembleTolerance, type GroupHealth, rootHealthOf } from '@quorate/consensus/quorum/health'
import type { PartitionNode } from '@quorate/partition/hosting/partition-node'
import type { Ensemble } from '../ensemble/ensemble.ts'
import { monotonicMs } from '../event-loop/timers.ts'
import type { HealthView, NotReadyCode } from '../four-letter-words/inspected-server.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import { DamagedPeers } from './damaged-peers.ts'
import { type DataProblem, dataStateOf } from './data-problems.ts'
import type { HostedFigures, ReportedGroup } from './group-figures.ts'
import type { ServerProgress } from './server-progress.ts'
import { ledgersOf } from './two-ledgers.ts'
import type { SharedPressure } from '../memory/shared-pressure.ts'

export interface HealthSources {
  readonly driver: ReplicaDriver
  readonly progress: ServerProgress
  readonly memory: SharedPressure
  readonly space: { readonly isLow: boolean }
  readonly tickTimeMs: number
  readonly isDiskless: boolean
  /** Undefined on a standalone server. */
  readonly ensemble: Ensemble | undefined
  readonly partitions: PartitionNode | undefined
  readonly figures?: HostedFigures | undefined
  readonly agent: () => Agent | undefined
  readonly isDraining: () => boolean
}

export class ServerHealth implements HealthView {
  readonly #sources: HealthSources
  readonly #damagedPeers: DamagedPeers | undefined

  constructor(sources: HealthSources) {
    this.#sources = sources
    this.#damagedPeers = sources.ensemble && new DamagedPeers(sources.ensemble)
  }

  /** Call it every half tick. */
  ticked(): void {
    const { replica } = this.#sources.driver
    const hasLeader = replica.state !== 'looking' && replica.state !== 'read-only'
    const role = replica.state === 'leading' ? 'leader' : hasLeader ? 'learner' : 'none'
    this.#damagedPeers?.ticked(monotonicMs(), role, () => replica.engineStatus()?.learners ?? [])
    if (this.leaderZone?.isOwn === true)
      this.#sources.ensemble!.unfit[0] =
        this.notReady || this.disk || this.memory === 'full' ? 1 : 0
  }

  get leaderZone(): HealthView['leaderZone'] {
    return this.#sources.ensemble?.config.leaderZone
  }

  /** Whether data groups are still loading. The root group may already serve, but an operator must not stop another server yet. */
  get isLoadingGroups(): boolean {
    return this.#sources.partitions?.replicaState === 'loading'
  }

  /** Whether the server has committed state, and a disk to write a snapshot to. */
  get canBackUp(): boolean {
    const { driver, isDiskless } = this.#sources
    if (driver.replica.inspection.isTreeContradicted) return false
    return driver.isServing && !isDiskless && !this.#isReadOnly && !this.isLoadingGroups
  }

  get notReady(): NotReadyCode | undefined {
    const { driver, ensemble, partitions, progress, agent, isDraining } = this.#sources
    if (isDraining()) return 'DRAINING'
    if (progress.isLogStalled) return 'DISK_STALLED'
    // A disputed server stays ready: a fault in the digest would otherwise take all servers out of service.
    const states = new Set(this.dataProblems.map(({ state }) => state))
    if (states.has('diverged')) return 'DIVERGED'
    if (states.has('damaged') || states.has('outvoted')) return 'DAMAGED'
    if (states.has('verifying')) return 'VERIFYING'
    if (!driver.isServing) return ensemble === undefined ? 'NOT_SERVING' : 'NO_QUORUM'
    if (this.#isReadOnly) return 'READ_ONLY'
    if (this.#hasLostVote) return 'DISK_FULL'
    const replicas = partitions?.replicaState
    if (replicas === 'loading') return 'STARTING'
    if (partitions?.areWritesStopped === true) return 'WRITES_STOPPED'
    if (progress.isLagging) return 'LAGGING'
    if (progress.areCommitsStalled) return 'COMMITS_STALLED'
    if (replicas === 'joining' || agent()?.isPromotionDue === true) return 'JOINING'
    return replicas === 'catching-up' ? 'CATCHING_UP' : undefined
  }

  /** The root group and then the data groups. Undefined unless this server leads. */
  get groups(): readonly GroupHealth[] | undefined {
    const { driver, ensemble, partitions, tickTimeMs } = this.#sources
    if (!driver.isServing || this.#isReadOnly) return undefined
    if (partitions !== undefined) return partitions.health?.groups
    const root = rootHealthOf({
      serverId: ensemble?.config.serverId ?? 0,
      status: driver.replica.engineStatus(),
      memberships: ensemble?.memberships,
      nowMs: monotonicMs(),
      tickTimeMs,
    })
    return root && [root]
  }

  get failureTolerance(): number | undefined {
    const { groups } = this
    return groups && ensembleTolerance(groups)
  }

  /** It does not affect readiness: all members hold the same tree, and clients must reach one of them to delete nodes. */
  get memory(): HealthView['memory'] {
    const { level } = this.#sources.memory
    return level === 'ok' ? undefined : level
  }

  get disk(): HealthView['disk'] {
    return this.#sources.space.isLow ? 'low' : undefined
  }

  get dataProblems(): readonly DataProblem[] {
    const { driver, ensemble } = this.#sources
    const serverId = ensemble?.config.serverId ?? 0
    const dataState = dataStateOf(driver.replica)
    return [
      { group: 0, dataState, ledgers: ledgersOf(driver.replica) },
      ...this.#dataGroups,
    ].flatMap(({ group, dataState: state, ledgers }): DataProblem[] => [
      ...(ledgers === undefined ? [] : [{ state: 'diverged' as const, serverId, group, ledgers }]),
      ...(state === undefined ? [] : [{ state, serverId, group }]),
    ])
  }

  get damagedPeers(): readonly DataProblem[] {
    return this.#damagedPeers?.problems ?? []
  }

  /** One fault can damage all replicas of a server, so their counts are not added. */
  get repairCount(): number {
    const replicas = [this.#sources.driver.replica, ...this.#dataGroups]
    return Math.max(...replicas.map(({ repairCount = 0 }) => repairCount))
  }

  get laggingIds(): readonly number[] {
    return this.#sources.progress.laggingIds
  }

  get degradedGroupCount(): number | undefined {
    return this.#sources.partitions?.degradedCount
  }

  get isManaged(): boolean {
    const { ensemble, partitions, agent } = this.#sources
    return ensemble !== undefined && (partitions ?? agent()) !== undefined
  }

  get isWeighted(): boolean {
    return this.#sources.ensemble?.memberships.committed.quorums instanceof HierarchicalQuorums
  }

  get #dataGroups(): readonly ReportedGroup[] {
    return this.#sources.figures?.groups.filter(({ group }) => group !== 0) ?? []
  }

  /** A voter whose disk is full serves as an observer. */
  get #hasLostVote(): boolean {
    const { ensemble, isDiskless } = this.#sources
    return (
      isDiskless &&
      ensemble?.memberships.committed.quorums.isVoter(ensemble.config.serverId) === true
    )
  }

  get #isReadOnly(): boolean {
    const { driver, ensemble, isDiskless } = this.#sources
    return ensemble === undefined ? isDiskless : driver.replica.state === 'read-only'
  }
}
