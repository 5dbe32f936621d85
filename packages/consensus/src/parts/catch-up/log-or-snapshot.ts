/** Decides whether a learner that is behind the window gets the log on disk or a snapshot. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { LogStore, OlderLog } from '../../engine/engine-ports.ts'
import type { ProposalWindow } from '../log/proposal-window.ts'

/** A learner is briefly behind if it lacks at most this many times `commitLogCount` transactions, in log files of at most this size. */
const briefWindowsMax = 400
const briefBytesMax = 256 * 1_048_576

export interface LogSituation {
  readonly options: Pick<EngineOptions, 'snapshotSizeFactor' | 'commitLogCount'>
  readonly log: Pick<LogStore, 'sizesAfter'>
  readonly window: ProposalWindow
  readonly durable: Zxid
}

/**
 * Compatibility: Apache ZooKeeper decides by `snapshotSizeFactor` alone. Quorate sends the log to a learner that is briefly behind however
 * small the snapshot is, because installing a snapshot disconnects the learner's clients.
 * @param after the learner's last zxid
 */
export function maySendLog({ options, log, window, durable }: LogSituation, after: Zxid): boolean {
  const { snapshotSizeFactor, commitLogCount } = options
  // An empty learner gets a snapshot rather than the entire log.
  if (snapshotSizeFactor < 0 || after <= 0) return false
  // While this server waits for an fsync, followers may commit so much that some transactions are neither in memory nor on its disk.
  if (durable < window.floor) return false
  const { snapshotBytes, logBytes } = log.sizesAfter(after)
  const isBrief = window.evictedCountAfter(after) <= briefWindowsMax * commitLogCount
  if (isBrief && logBytes <= briefBytesMax) return true
  const limitBytes = Math.floor(snapshotBytes * snapshotSizeFactor)
  return limitBytes === 0 || logBytes <= limitBytes
}

/** `ready` may be called at once. */
export function surveyLog(log: LogStore, after: Zxid, ready: (log: OlderLog) => void): void {
  if (after <= 0) ready(log)
  else log.surveyAfter(after, ready)
}
