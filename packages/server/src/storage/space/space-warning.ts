/** Tells the operator when the server cannot keep enough disk space free by itself. */
import type { ServerConfig } from '@quorate/config/server-config'
import { mayPurgeEarly } from '@quorate/log/directory/removal'
import type { SpacePlan, VolumePlan } from '@quorate/replica/directory/space-plan'
import type { LogSink } from '../../logging/server-log.ts'

/** The warning stays this long after its cause, so that it does not flap. */
const lingerMs = 5_000
/** How long the server may take to free the space for its next snapshot. */
const patienceMs = 30_000

export class SpaceWarning {
  isLow = false
  readonly #config: ServerConfig
  readonly #log: LogSink
  #lowAtMs = -Infinity
  /** A lack of inodes has another remedy, so it is reported even while space is low. */
  #hasReportedInodes = false
  #atRiskSinceMs = Infinity

  constructor(config: ServerConfig, log: LogSink) {
    this.#config = config
    this.#log = log
  }

  /** With `isStuck`, the server may not or cannot remove files. `withoutInodes` is a volume that takes no new file. */
  update(
    plan: SpacePlan,
    {
      isStuck,
      withoutInodes,
    }: { readonly isStuck: boolean; readonly withoutInodes: VolumePlan | undefined },
  ): void {
    const config = this.#config
    const nowMs = performance.now()
    const isAtRisk = Math.min(plan.data.slackBytes, plan.log.slackBytes) < 0
    this.#atRiskSinceMs = isAtRisk ? Math.min(this.#atRiskSinceMs, nowMs) : Infinity
    const isFailing = isStuck || nowMs - this.#atRiskSinceMs >= patienceMs
    const low =
      withoutInodes ??
      [plan.data, plan.log].find(
        ({ isSmall, deficitBytes }) => isSmall || (isFailing && deficitBytes > 0),
      )
    if (low !== undefined) this.#lowAtMs = nowMs
    const wasLow = this.isLow
    this.isLow = nowMs - this.#lowAtMs < lingerMs
    const hasLostInodes = withoutInodes !== undefined && !this.#hasReportedInodes
    this.#hasReportedInodes = this.isLow && (this.#hasReportedInodes || hasLostInodes)
    if (this.isLow === wasLow && !hasLostInodes) return
    if (low === undefined)
      return this.#log.write({
        level: 'info',
        code: 'DISK_RECOVERED',
        message: 'There is enough disk space again.',
      })
    const { freeBytes } = low
    const directory = low === plan.data ? config.dataDir : config.dataLogDir
    const remedy = mayPurgeEarly(config)
      ? 'Enlarge it, remove other files, or delete nodes.'
      : 'Enlarge it, or let the server remove old files: set autopurge.purgeInterval and quorate.purgeSizeMb above 0.'
    const message =
      low === withoutInodes
        ? `The volume of ${directory} has no free inodes, so the next snapshot will stop the writes. Remove other files.`
        : `The volume of ${directory} has only ${Math.floor(freeBytes / 1_048_576)} MiB free. ${remedy}`
    this.#log.write({ level: 'warn', code: 'DISK_LOW', message, fields: { directory, freeBytes } })
  }
}
