/**
 * Decides at startup whether a server may have lost something that it acknowledged (ADR 64). Nothing that a crash can leave behind is
 * evidence of that, because a power failure hits all servers at once.
 *
 * Compatibility: Quorate does not serve or vote with a ledger that is shorter than the one it had stored. Apache ZooKeeper does.
 */
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { LogError } from '@quorate/log/log-error'
import { mayBeDamage } from '@quorate/log/recovery/stored/open-store'
import { type DurableMark, expectedZxidsOf } from '@quorate/log/damage/durable-mark'
import { readRepairNote } from '@quorate/log/damage/repair-note'
import { isLogFolderLost } from '@quorate/log/directory/log-continuity'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedgerOptions } from '../disk-ledger-options.ts'
import type { EngineFiles } from '../engine-files.ts'

const damageCodes: ReadonlySet<unknown> = new Set([
  'DATA_DAMAGED',
  'EPOCH_FILE_BAD',
  'EPOCH_ORDER',
  'HARD_STATE_BAD',
  'LOG_BAD_HEADER',
  'LOG_CUT',
  'LOG_DAMAGED',
  'LOG_HOLE',
  'LOG_ORDER',
  'SNAPSHOT_NONE_USABLE',
  'STORE_AHEAD_OF_LOG',
  'STORE_UNUSABLE',
])

/**
 * Whether a load failed because of the files, and not because of the configuration, the machine or a bug.
 * @param hasMark false if the data may be from ZooKeeper 3.4, which has logs without a snapshot
 */
export function isDamage(error: Error, hasMark: boolean): boolean {
  const { code, syscall } = error as { readonly code?: unknown; readonly syscall?: unknown }
  // A failed write or fsync has lost nothing that was durable.
  if (code === 'EIO') return syscall === 'read'
  return code === 'LOG_WITHOUT_SNAPSHOT' ? hasMark : damageCodes.has(code) && mayBeDamage(error)
}

/**
 * Reads the engine's files, and checks what can be checked without loading the ledger.
 * @returns the transactions that the load must find
 * @throws an error that {@link isDamage} may accept
 */
export function examine(
  options: Pick<DiskLedgerOptions, 'disk' | 'dataDirectory' | 'logDirectory' | 'findLostFiles'>,
  mark: DurableMark | undefined,
  files: EngineFiles,
): Zxid[] {
  const { disk, dataDirectory, logDirectory } = options
  files.read(mark)
  const note = readRepairNote(disk, versionDirectory(dataDirectory))
  if (note !== undefined) throw new LogError('DATA_DAMAGED', note.reason)
  const places = { dataDir: dataDirectory, dataLogDir: logDirectory }
  if (mark !== undefined && isLogFolderLost(disk, places))
    throw new LogError('DATA_DAMAGED', 'the folder of the transaction log is missing', {
      file: versionDirectory(logDirectory),
    })
  const lost = options.findLostFiles?.()
  if (lost !== undefined) throw new LogError('DATA_DAMAGED', lost)
  return expectedZxidsOf(mark, files.marked)
}

export function leaderLacks(committed: Zxid): Error {
  const message = `it has committed transactions up to zxid 0x${formatZxid(committed)} that the leader lacks, and an operator has accepted that loss with "quorate recover" or "quorate accept-loss"`
  return new LogError('DATA_DAMAGED', message)
}

/** Adds the ways out to the error of a server that has no quorum of peers to repair it. */
export function withWaysOut(error: Error): Error {
  error.message += `. No quorum of other servers can repair this one, so its files stay as they are. Put the affected files back, restore a backup with "quorate restore", or run "quorate accept-loss" to continue with the data that is intact`
  return error
}
