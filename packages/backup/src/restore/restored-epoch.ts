/** The epoch of a restored ensemble. Its zxids, which clients use as fencing tokens, must be above all that were issued before. */
import { restoreEpochMargin } from '@quorate/log/backup/backup-state'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { RestoreError } from './restore-error.ts'

/** The servers that one command restores. */
export interface EpochTargets {
  /** The highest epoch that their old files and memberships show. */
  readonly highestEpoch: number
  readonly hasData: boolean
  /** Whether they are all members of the ensemble. */
  readonly isWholeEnsemble: boolean
  /** Whether the members have joined each other, and have no server lines. */
  readonly isJoined: boolean
}

/**
 * @param sourceZxid the highest zxid in the backups and the logs
 * @throws RestoreError RESTORE_EPOCH_NEEDED
 */
export function chooseEpoch(
  targets: EpochTargets,
  sourceZxid: Zxid,
  requested: number | undefined,
): number {
  const highest = Math.max(epochOf(sourceZxid), targets.highestEpoch)
  const proposed = highest + restoreEpochMargin
  if (requested !== undefined) {
    if (requested > highest) return requested
    throw new RestoreError(
      'RESTORE_EPOCH_NEEDED',
      `--epoch ${requested} is too low: epoch ${highest} has been used. Pass a higher one, such as ${proposed}, on every machine.`,
    )
  }
  const dependsOnMachine = highest > epochOf(sourceZxid) || targets.hasData
  if (!dependsOnMachine || targets.isWholeEnsemble) return proposed
  const alternative = targets.isJoined
    ? ' Or move the files of all members aside, restore into one, and let the others join it.'
    : ''
  throw new RestoreError(
    'RESTORE_EPOCH_NEEDED',
    `Not all members are listed, and all must be restored into the same epoch. Pass --epoch ${proposed} on this and every other machine.${alternative}`,
  )
}
