/** The servers of a run: a standalone server or an ensemble. Autopilot and partitioning extend it. */
import type { HistoryCut } from '@quorate/replica/access/access-rules'
import type { CheckerSet } from '../checkers/checker-set.ts'
import type { ClientProcess } from '../client/client-process.ts'
import type { StreamPlan } from '../client/stream-client.ts'
import type { Prng } from '../prng.ts'
import type { Workload } from '../workload/workload.ts'
import type { Ensemble } from './ensemble.ts'
import type { Machine } from './machine.ts'

export interface Fleet {
  readonly machines: readonly Machine[]
  readonly ensemble: Ensemble | undefined
  /** The host names that clients are given. */
  readonly clientHosts: readonly string[]
  /** Clients that the topology adds to those of the run. */
  readonly clients?: readonly ClientProcess[]
  /** Gets the observations of the root group's replicas, which the checkers of a partitioned run do not. */
  readonly rootCheckers?: CheckerSet
  /** Replaces the standard workloads. */
  readonly workload?: Workload
  /** What the readers of streams follow instead of the standard workloads. */
  readonly streamPlan?: StreamPlan
  /** Whether the load ends as soon as every client has been served after the faults, to save time. */
  readonly endsLoadEarly?: boolean
  /** Whether the faults may begin. By default they begin at once. */
  readonly isPrepared?: () => boolean
  /** The servers that lead a group of a partitioned ensemble, once for each group. */
  readonly groupLeaders?: () => readonly Machine[]
  /** Asks a server of a partitioned ensemble for the position of each group. It may never answer. */
  readonly findCut?: (random: Prng, found: (cut: HistoryCut) => void) => void
  /** Whether all members are serving and have reached the same zxid. */
  isSettled(): boolean
  /** Called when the fault phase ends. */
  faultsEnded?(): void
  /** What the topology has yet to reach before it is settled. */
  unmetTarget?(): string | undefined
  /** Reports to the checkers what the final restart would erase, such as local sessions. */
  reportBeforeRestart?(): void
  /** Reports each server's final state to the checkers. */
  settle?(): void
}

/** A standalone server reports its state whenever it has recovered. */
export function standaloneFleet(server: Machine): Fleet {
  return {
    machines: [server],
    ensemble: undefined,
    clientHosts: [server.host.name],
    isSettled: () => server.isServing,
  }
}

export class EnsembleFleet implements Fleet {
  readonly ensemble: Ensemble

  constructor(ensemble: Ensemble) {
    this.ensemble = ensemble
  }

  get machines(): readonly Machine[] {
    return this.ensemble.servers
  }

  get clientHosts(): readonly string[] {
    return this.ensemble.servers.map(({ host }) => host.name)
  }

  isSettled(): boolean {
    const { leader, members } = this.ensemble
    return leader !== undefined && members?.every((it) => it.isInSyncWith(leader)) === true
  }

  reportBeforeRestart(): void {
    for (const server of this.ensemble.servers) server.reportLocalSessions()
  }

  settle(): void {
    for (const server of this.ensemble.members ?? []) server.settle()
  }
}
