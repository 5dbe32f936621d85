/** Reads the ledger of a stopped server as its next start would find it. Nothing is written, so the disk may be mounted read-only. */
import { basename } from 'node:path'
import { listLogs, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { readEpoch } from '@quorate/log/disk/epoch-files'
import { recoverReadOnly, type RecoveryReport } from '@quorate/log/recovery/recovery'
import { loadAtOnce } from '@quorate/log/recovery/sliced-load'
import type { ReadSnapshotOptions } from '@quorate/log/snapshot/snapshot-reader'
import { pendingReceivedState, refuseReceivedStore } from '@quorate/log/transfer/received-state'
import type { LogTail } from '@quorate/log/txn-log/torn-tail'
import { readRepairNote } from '@quorate/log/damage/repair-note'
import { readLong } from '@quorate/protocol/jute/bytes'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { nativeDecompressor } from '@quorate/server/platform/native-gzip'
import { type DataEngine, readDataEngine } from '@quorate/server/storage/data-engine'
import type { Directories } from '@quorate/server/storage/log-marker'
import { withLogAdvice } from '@quorate/server/storage/misplaced-log'
import { examineStopped, markedZxidsIn } from '@quorate/server/storage/stopped-verdict'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import { readSnapshotOrCheckpoint } from '../files/checkpoint-source.ts'
import { toolDisk } from '../files/tool-disk.ts'
import { logAfter } from './log-file.ts'
import { MembershipTrace } from './membership-trace.ts'
import { ZxidRanges } from './zxid-ranges.ts'

export interface LedgerSurvey extends TransactionSurvey, Partial<DataEngine>, Epochs {}

export interface Epochs {
  /** The epoch that ranks the ledger in an election: Zab's `currentEpoch`, the term of Raft's last entry, or the accepted Paxos ballot. */
  readonly currentEpoch: number
  /** The highest epoch that the server has promised: Zab's `acceptedEpoch`, Raft's term, or the promised Paxos ballot. */
  readonly acceptedEpoch: number
}

export interface TransactionSurvey {
  /** The zxid of the newest intact snapshot, if there is one. */
  readonly snapshotZxid: Zxid | undefined
  /** The zxid of the last complete transaction, or 0 if there is none. */
  readonly lastZxid: Zxid
  /** That transaction's timestamp, in ms since 1970. Undefined if it is not in the log. */
  readonly lastTimeMs: number | undefined
  /** Every zxid that is known to be in the ledger. Where only a snapshot covers a range, all of its zxids are included. */
  readonly held: ZxidRanges
  /** The last data written to `/zookeeper/config`. */
  readonly membershipText: string | undefined
  /** Conditions that the next start handles by itself, or that the operator should check. */
  readonly notices: readonly string[]
  /** Why a server would not start from these files. */
  readonly problem: string | undefined
}

/** Receives the snapshot from which a server would start, and then the transactions after it. */
export interface LedgerTrace extends TreeLoader {
  /** The last membership seen, if the trace looks for it. */
  readonly text?: string | undefined
  /** Called before each snapshot that is tried. */
  forget(): void
  transaction(bytes: Uint8Array): void
}

const timeAt = 20

export function surveyLedger(places: Directories): LedgerSurvey {
  const transactions = surveyTransactions(toolDisk, places)
  const unusable = { ...transactions, currentEpoch: 0, acceptedEpoch: 0 }
  if (transactions.problem !== undefined) return unusable
  try {
    const found = readDataEngine(toolDisk, places)
    examineStopped(toolDisk, places)
    const epochs = epochsOf(toolDisk, places, found, transactions.lastZxid)
    return { ...transactions, ...found, ...epochs }
  } catch (error) {
    return { ...unusable, problem: withLogAdvice(toolDisk, places, (error as Error).message) }
  }
}

/**
 * Reads the snapshots and logs, which are the same for every engine, with the server's own recovery.
 * @param trace is given the snapshot and the transactions after it
 */
export function surveyTransactions(
  disk: Disk,
  places: Directories,
  trace: LedgerTrace = new MembershipTrace(),
): TransactionSurvey {
  const data = versionDirectory(places.dataDir)
  const log = versionDirectory(places.dataLogDir)
  const ports = { disk, decompressor: nativeDecompressor }
  const notices: string[] = []
  let held = ZxidRanges.upTo(0)
  let lastZxid = 0
  let snapshotZxid: Zxid | undefined
  let lastTimeMs: number | undefined
  let problem: string | undefined

  function* read(options: ReadSnapshotOptions): ReturnType<typeof readSnapshotOrCheckpoint> {
    trace.forget()
    const sections = yield* readSnapshotOrCheckpoint(options)
    snapshotZxid = lastZxid = options.snapshot.zxid
    held = heldUpTo(disk, log, lastZxid)
    return sections
  }

  function replay(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    lastZxid = zxid
    lastTimeMs = readLong(bytes, start + timeAt)
    held.add(zxid)
    trace.transaction(bytes.subarray(start, end))
  }

  try {
    const note = readRepairNote(disk, data)
    if (note !== undefined) throw new Error(`its repair is unfinished (${note.reason})`)
    const received = pendingReceivedState(disk, data)
    if (received === undefined) {
      const folders = { dataDirectory: places.dataDir, logDirectory: places.dataLogDir }
      const target = { newLoader: () => trace, replay }
      const expectedZxids = markedZxidsIn(disk, places)
      const { reports } = recoverReadOnly({ ...ports, ...folders, target, expectedZxids }, read)
      notices.push(...reports.map(noticeOf))
      if (snapshotZxid !== undefined && listLogs(disk, log).length === 0)
        notices.push(
          `there is no log in ${log}, so any writes after the snapshot are missing. If this server keeps its log elsewhere (dataLogDir), give that directory too.`,
        )
    } else {
      refuseReceivedStore(disk, received)
      loadAtOnce(read({ ...ports, snapshot: { ...received, compression: 'none' }, loader: trace }))
      held = ZxidRanges.upTo(lastZxid)
      notices.push(
        `the last snapshot received from its leader (${received.name}) replaces its other files at the next start`,
      )
    }
  } catch (error) {
    problem = withLogAdvice(disk, places, (error as Error).message)
  }
  return { snapshotZxid, lastZxid, lastTimeMs, held, membershipText: trace.text, notices, problem }
}

export function epochsOf(
  disk: Disk,
  { dataDir }: Directories,
  { engine, hardState }: DataEngine,
  lastZxid: Zxid,
): Epochs {
  if (engine === 'zab') return readEpochs(disk, versionDirectory(dataDir), lastZxid)
  const epoch = epochOf(lastZxid)
  return {
    currentEpoch: hardState?.engine === 'paxos' ? hardState.acceptedEpoch : epoch,
    acceptedEpoch: Math.max(hardState?.epoch ?? acceptedWithoutData(disk, dataDir), epoch),
  }
}

/** A Zab server can accept an epoch before it has any data. */
function acceptedWithoutData(disk: Disk, dataDir: string): number {
  return readEpoch(disk, versionDirectory(dataDir), 'acceptedEpoch') ?? 0
}

/** The zxids up to a snapshot, as far as the older logs show them. The server would not read those logs, so damage there is ignored. */
function heldUpTo(disk: Disk, directory: string, base: Zxid): ZxidRanges {
  const oldest = listLogs(disk, directory)[0]?.zxid ?? Infinity
  if (oldest > base) return ZxidRanges.upTo(base)
  const held = oldest > 1 ? ZxidRanges.upTo(oldest - 1) : new ZxidRanges()
  try {
    for (const { zxid } of logAfter(disk, directory, oldest - 1)) {
      if (zxid > base) break
      held.add(zxid)
    }
    held.add(base)
    return held
  } catch {
    return ZxidRanges.upTo(base)
  }
}

function noticeOf(report: RecoveryReport): string {
  const { type, file, reason, discardedBytes } = report as RecoveryReport & Partial<LogTail>
  return type === 'tailCut'
    ? `${discardedBytes} bytes at the end of ${file} are an incomplete write, which the next start truncates`
    : `${basename(file)} cannot be loaded: ${reason}`
}

/** A missing epoch file defaults to the value that a starting server would write. */
function readEpochs(disk: Disk, directory: string, lastZxid: Zxid): Epochs {
  const epoch = epochOf(lastZxid)
  const currentEpoch = readEpoch(disk, directory, 'currentEpoch') ?? epoch
  const accepted = readEpoch(disk, directory, 'acceptedEpoch') ?? currentEpoch
  if (accepted < currentEpoch)
    throw new Error(
      `${directory}: acceptedEpoch is ${accepted}, but currentEpoch is ${currentEpoch}`,
    )
  return { currentEpoch, acceptedEpoch: Math.max(accepted, epoch) }
}
