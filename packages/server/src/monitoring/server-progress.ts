/**
 * The progress of all replicas on this server. A learner cannot see what is still queued for it, so the server that feeds it notifies it
 * of its lag, on a connection of its own and for as long as the lag lasts.
 */
import type { ServerConfig } from '@quorate/config/server-config'
import {
  logStallMs,
  type Progress,
  progressLimitMs,
} from '@quorate/consensus/quorum/progress-watch'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import type { Ensemble } from '../ensemble/ensemble.ts'
import { monotonicMs } from '../event-loop/timers.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import type { HostedFigures } from './group-figures.ts'

export interface ProgressSources {
  readonly driver: ReplicaDriver
  readonly config: Pick<ServerConfig, 'tickTimeMs' | 'dataLogDir'>
  readonly ensemble: Ensemble | undefined
  readonly groups: HostedFigures | undefined
  readonly log: LogSink
  readonly notify: (serverId: number) => void
}

export class ServerProgress {
  /** Whether the log of any replica is stalled. */
  isLogStalled = false
  /** The servers that lag behind this one in any group. */
  laggingIds: readonly number[] = []
  readonly #sources: ProgressSources
  readonly #limitMs: number
  #laggingUntilMs = -Infinity
  /** The samples in a row at which the report of a data group was overdue. */
  #silentCount = 0

  constructor(sources: ProgressSources) {
    this.#sources = sources
    this.#limitMs = progressLimitMs(sources.config.tickTimeMs)
  }

  get isLagging(): boolean {
    return monotonicMs() < this.#laggingUntilMs
  }

  /** A data group does not count, because it would make all of its servers unready. */
  get areCommitsStalled(): boolean {
    return this.#root.areCommitsStalled
  }

  /** Another member reports that this server lags. */
  lagReported(): void {
    this.#laggingUntilMs = monotonicMs() + this.#limitMs
  }

  /** Call it every half tick, after the replica's tick. */
  ticked(): void {
    const reported = this.#sources.groups?.groups.filter(({ group }) => group !== 0) ?? []
    const groups = reported.flatMap(({ progress }) => progress ?? [])
    // Opening a log file and buffered writes block a group's thread. After a pause of the whole process, a report follows within a tick.
    const isSilent = reported.some(({ ageMs }) => ageMs > this.#limitMs)
    this.#silentCount = isSilent ? this.#silentCount + 1 : 0
    const isLogStalled =
      this.#silentCount > 2 || [this.#root, ...groups].some((it) => it.isLogStalled)
    // A data group's observer is a replica that is being added.
    const voters = groups.flatMap(({ lagging }) => lagging.filter(({ isVoter }) => isVoter))
    const laggingIds = new Set([...this.#root.lagging, ...voters].map(({ serverId }) => serverId))
    if (isLogStalled && !this.isLogStalled) this.#reportStall()
    for (const serverId of laggingIds) {
      if (!this.laggingIds.includes(serverId)) this.#reportLag(serverId)
      this.#sources.notify(serverId)
    }
    this.isLogStalled = isLogStalled
    this.laggingIds = [...laggingIds]
  }

  get #root(): Progress {
    return this.#sources.driver.replica.inspection.progress
  }

  #reportStall(): void {
    const directory = this.#sources.config.dataLogDir
    const message = `No write to the transaction log in ${directory} has completed for ${logStallMs} ms. Check that disk.`
    this.#sources.log.write({ level: 'warn', code: 'DISK_STALLED', message, fields: { directory } })
  }

  #reportLag(serverId: number): void {
    const { ensemble, log } = this.#sources
    const message = `Server ${labelsIn(ensemble!.memberships.committed, serverId)} is over ${this.#limitMs} ms behind this server. Check the link to it, and its disk.`
    log.write({ level: 'warn', code: 'LEARNER_LAGGING', message, fields: { learnerId: serverId } })
  }
}
