/** Advances a backup by the transaction logs that follow it. Nothing is skipped: a gap before the requested point is an error. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readLong } from '@quorate/protocol/jute/bytes'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { listLogs, partitionGuardName } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { groupsDirectory } from '../disk/partition-marker.ts'
import { asError, LogError } from '../log-error.ts'
import { TxnLogReader } from '../txn-log/txn-log-reader.ts'
import { BackupError } from './backup-error.ts'
import { type BackupState, type BackupWork, withoutPauses } from './backup-state.ts'

export interface ReplayOptions {
  readonly disk: Disk
  /** The directory that holds the `log.*` files. */
  readonly directory: string
  /** The last transaction to apply. */
  readonly toZxid?: Zxid | undefined
  /** The replay stops before the first transaction with a later timestamp. */
  readonly toTimeMs?: number | undefined
  /** Logs that reach this zxid are known to have every transaction up to the requested time. Logs that end earlier have a gap. */
  readonly completeZxid?: Zxid | undefined
  /** Transactions that the logs must not skip. */
  readonly expectedZxids?: readonly Zxid[] | undefined
}

export interface Replay {
  readonly count: number
  /** The timestamp of the last transaction in the state, if the logs have it. */
  readonly lastTimeMs: number | undefined
  /** The highest zxid in the logs, applied or not. */
  readonly highestZxid: Zxid
}

/** The offset of the timestamp in a transaction's header. */
const timeAt = 20
const txnsPerStep = 32

/** @throws BackupError BACKUP_LOG_GAP, BACKUP_POINT_UNREACHABLE */
export function replayLogs(state: BackupState, options: ReplayOptions): Replay {
  return withoutPauses(replayLogsInSteps(state, options))
}

/** Like {@link replayLogs}, but pauses regularly. */
export function* replayLogsInSteps(state: BackupState, options: ReplayOptions): BackupWork<Replay> {
  const { tree } = state
  const { disk, directory, completeZxid, toZxid = Infinity, toTimeMs = Infinity } = options
  const newestLog = listLogs(disk, directory).at(-1)
  if (newestLog === undefined)
    throw new BackupError(
      'BACKUP_LOG_GAP',
      `${directory} has no log.* files. Name a server's dataLogDir, or a copy of it.`,
    )
  // The zxid of a partitioned ensemble's backup is not a point in any one log, so the replay could find nothing and seem complete.
  const isOpenEnded = toZxid === Infinity && toTimeMs === Infinity
  if (isOpenEnded && isPartitioned(options)) throw partitionedLogs(options)
  let lastTimeMs = timeOf(tree.lastZxid, options)
  // A scheduled backup knows its time. Its nodes may keep the dates of a clock that was ahead long before.
  const newestChangeMs = completeZxid === undefined ? state.summary.newestChangeMs : 0
  if (toZxid < tree.lastZxid || toTimeMs < (lastTimeMs ?? newestChangeMs))
    throw unreachable(
      `The backup at zxid 0x${formatZxid(tree.lastZxid)} is newer than the requested point. Use an older backup.`,
    )
  const reader = new TxnLogReader({ ...options, after: tree.lastZxid })
  let count = 0
  try {
    while (tree.lastZxid < toZxid && reader.next()) {
      const timeMs = readLong(reader.bytes, reader.start + timeAt)
      if (reader.zxid > toZxid || timeMs > toTimeMs) break
      if (txnType(reader.bytes, reader.start) === OpCode.partition) throw partitionedLogs(options)
      tree.apply(reader.bytes, reader.start, reader.end)
      // The first entry of a Raft or Paxos leader has no date.
      lastTimeMs = timeMs || lastTimeMs
      if (++count % txnsPerStep === 0 || tree.storage?.isFlushDue === true) yield
    }
    const last = `0x${formatZxid(tree.lastZxid)}`
    const isAtEnd = reader.zxid === tree.lastZxid
    if (isAtEnd && tree.lastZxid < Math.min(completeZxid ?? 0, toZxid))
      throw new Error(`they end there, and not at zxid 0x${formatZxid(completeZxid!)}`)
    if (options.toZxid !== undefined && tree.lastZxid !== toZxid)
      throw unreachable(
        `The logs have no transaction 0x${formatZxid(toZxid)}. The last one before it is ${last}.`,
      )
    const mayEndEarly = options.toTimeMs !== undefined && completeZxid === undefined
    if (mayEndEarly && isAtEnd && lastTimeMs !== toTimeMs)
      throw unreachable(
        `The logs end at zxid ${last}, before the requested time. Add the later log files, or omit the time to replay all of these.`,
      )
    // A time before the restored state comes from a clock that was behind, and does not compete with it.
    const fromMs = lastTimeMs ?? newestChangeMs
    const rival = readRemainder(reader, { fromMs, toMs: options.toTimeMs ?? -Infinity })
    if (rival !== undefined) throw clockWentBack({ first: tree.lastZxid, last: rival })
    return { count, lastTimeMs, highestZxid: Math.max(newestLog.zxid, reader.zxid) }
  } catch (cause) {
    throw cause instanceof BackupError || tree.storage?.failure !== undefined
      ? cause
      : gap(tree.lastZxid, cause)
  } finally {
    reader.close()
  }
}

/** The logs of a scheduled backup have no guard file. */
function isPartitioned({ disk, directory }: ReplayOptions): boolean {
  const groups = groupsDirectory(directory.replace(/\/version-2\/*$/, ''))
  return disk.list(directory).includes(partitionGuardName) || disk.list(groups).length > 0
}

function partitionedLogs({ directory }: ReplayOptions): BackupError {
  return new BackupError(
    'BACKUP_LOG_GAP',
    `The logs in ${directory} belong to one group of a partitioned ensemble, and the backup does not record where each group's log continues. Restore it without --logs, or start from a newer backup or from the data directory.`,
  )
}

/** Undefined if the logs do not reach back to that transaction. */
function timeOf(zxid: Zxid, options: ReplayOptions): number | undefined {
  const reader = new TxnLogReader({ ...options, after: zxid - 1 })
  try {
    return reader.next() && reader.zxid === zxid
      ? readLong(reader.bytes, reader.start + timeAt)
      : undefined
  } catch (error) {
    if (error instanceof LogError) return undefined
    throw error
  } finally {
    reader.close()
  }
}

/**
 * Damage after the requested point does not prevent a restore: that damage may be why the restore is needed.
 * @returns the last transaction that is dated within the range
 */
function readRemainder(
  reader: TxnLogReader,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): Zxid | undefined {
  let found: Zxid | undefined
  try {
    while (reader.next()) {
      const timeMs = readLong(reader.bytes, reader.start + timeAt)
      if (timeMs > 0 && fromMs <= timeMs && timeMs <= toMs) found = reader.zxid
    }
  } catch (error) {
    if (!(error instanceof LogError)) throw error
  }
  return found
}

function clockWentBack({
  first,
  last,
}: {
  readonly first: Zxid
  readonly last: Zxid
}): BackupError {
  return unreachable(
    `A clock was set back, so the requested time names no single point in the logs. Pass --to-zxid 0x${formatZxid(last)} for the last transaction that is dated at or before it, or --to-zxid 0x${formatZxid(first)} to stop before the first one that is dated later.`,
  )
}

function gap(reached: Zxid, cause: unknown): BackupError {
  // The second sentence of a LogError is advice for a server's own data directory.
  const [problem] = asError(cause).message.split(/\. (?=[A-Z])/)
  return new BackupError(
    'BACKUP_LOG_GAP',
    `The logs cannot be replayed beyond zxid 0x${formatZxid(reached)}: ${problem}. Supply the complete logs, or restore only up to that zxid.`,
    { cause },
  )
}

function unreachable(message: string): BackupError {
  return new BackupError('BACKUP_POINT_UNREACHABLE', message)
}
