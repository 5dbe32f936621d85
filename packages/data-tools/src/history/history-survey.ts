/** Reads the history of a stopped server as its next start would find it. Nothing is written, so the disk may be mounted read-only. */
import {
  type Disk,
  isPlausibleSnapshot,
  listLogs,
  listSnapshots,
  loadAtOnce,
  markerFormat,
  pendingReceivedState,
  readEpoch,
  type SnapshotFile,
  TxnLogReader,
  type TxnLogReaderOptions,
  versionDirectory,
} from '@quorate/log'
import { readRepairNote, refuseReceivedStore } from '@quorate/log/internal'
import { epochOf, formatZxid, readLong, type Zxid } from '@quorate/protocol'
import { type DataEngine, nativePlatform, readDataEngine } from '@quorate/server'
import { type Directories, examineStopped, markedZxidsIn } from '@quorate/server/internal'
import type { TreeLoader } from '@quorate/tree'
import { backupPorts, readSnapshotOrCheckpoint } from '../files/checkpoint-source.ts'
import { toolDisk } from '../files/tool-disk.ts'
import { MembershipTrace } from './membership-trace.ts'
import { ZxidRanges } from './zxid-ranges.ts'

export interface HistorySurvey extends TransactionSurvey, Partial<DataEngine>, Epochs {}

export interface Epochs {
  /** The epoch that ranks the history in an election: Zab's `currentEpoch`, the term of Raft's last entry, or the accepted Paxos ballot. */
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
  /** Every zxid that is known to be in the history. Where only a snapshot covers a range, all of its zxids are included. */
  readonly held: ZxidRanges
  /** The last data written to `/zookeeper/config`. */
  readonly membershipText: string | undefined
  /** Conditions that the next start handles by itself, or that the operator should check. */
  readonly notices: readonly string[]
  /** Why a server would not start from these files. */
  readonly problem: string | undefined
}

/** Receives the snapshot from which a server would start, and then the transactions after it. */
export interface HistoryTrace extends TreeLoader {
  /** The last membership seen, if the trace looks for it. */
  readonly text?: string | undefined
  /** Called before each snapshot that is tried. */
  forget(): void
  transaction(bytes: Uint8Array): void
}

const timeAt = 20

export function surveyHistory(places: Directories): HistorySurvey {
  const transactions = surveyTransactions(toolDisk, places)
  const unusable = { ...transactions, currentEpoch: 0, acceptedEpoch: 0 }
  if (transactions.problem !== undefined) return unusable
  try {
    const found = readDataEngine(toolDisk, places)
    examineStopped(toolDisk, places)
    const epochs = epochsOf(toolDisk, places, found, transactions.lastZxid)
    return { ...transactions, ...found, ...epochs }
  } catch (error) {
    return { ...unusable, problem: (error as Error).message }
  }
}

/**
 * Reads the snapshots and logs, which are the same for every engine, and compares them with the durable mark.
 * @param trace is given the snapshot and the transactions after it
 */
export function surveyTransactions(
  disk: Disk,
  places: Directories,
  trace: HistoryTrace = new MembershipTrace(),
): TransactionSurvey {
  return new Survey(disk, places, trace).run()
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

class Survey {
  readonly #disk: Disk
  readonly #data: string
  readonly #log: string
  readonly #trace: HistoryTrace
  readonly #expectedZxids: readonly Zxid[]
  readonly #notices: string[] = []
  #held = new ZxidRanges()
  #snapshotZxid: Zxid | undefined
  #lastZxid: Zxid = 0
  #lastTimeMs: number | undefined

  constructor(disk: Disk, { dataDir, dataLogDir }: Directories, trace: HistoryTrace) {
    this.#disk = disk
    this.#trace = trace
    this.#expectedZxids = markedZxidsIn(disk, { dataDir, dataLogDir })
    this.#data = versionDirectory(dataDir)
    this.#log = versionDirectory(dataLogDir)
  }

  run(): TransactionSurvey {
    let problem: string | undefined
    try {
      this.#readHistory()
    } catch (error) {
      problem = (error as Error).message
    }
    return {
      snapshotZxid: this.#snapshotZxid,
      lastZxid: this.#lastZxid,
      lastTimeMs: this.#lastTimeMs,
      held: this.#held,
      membershipText: this.#trace.text,
      notices: this.#notices,
      problem,
    }
  }

  #readHistory(): void {
    const note = readRepairNote(this.#disk, this.#data)
    if (note !== undefined) throw new Error(`its repair is unfinished (${note.reason})`)
    const received = pendingReceivedState(this.#disk, this.#data)
    if (received !== undefined) return this.#takeReceived({ ...received, compression: 'none' })
    const failed = this.#readSnapshots()
    const base = this.#snapshotZxid
    const hasLog = listLogs(this.#disk, this.#log).length > 0
    if (base === undefined && hasLog)
      throw new Error(`there are log files in ${this.#log}, but no snapshot in ${this.#data}`)
    if (base !== undefined && !hasLog)
      this.#notices.push(
        `there is no log in ${this.#log}, so any writes after the snapshot are missing. If this server keeps its log elsewhere (dataLogDir), give that directory too.`,
      )
    this.#readOlderLog(base ?? 0)
    this.#readLog(base ?? 0)
    if (failed !== undefined && this.#lastZxid < failed.zxid)
      throw new Error(
        `${failed.path} is damaged, and the log that follows the previous snapshot ends at 0x${formatZxid(this.#lastZxid)}`,
      )
    const stored = this.#expectedZxids.at(-1) ?? 0
    if (this.#lastZxid < stored)
      throw new Error(
        `the intact history ends at zxid 0x${formatZxid(this.#lastZxid)}, but the server had stored 0x${formatZxid(stored)}`,
      )
  }

  /** Uses a snapshot that was received from the leader but not yet installed. The next start replaces all other files with it. */
  #takeReceived(file: SnapshotFile): void {
    refuseReceivedStore(this.#disk, file)
    this.#loadSnapshot(file)
    this.#held.add(file.zxid, 0)
    this.#notices.push(
      `the last snapshot received from its leader (${file.name}) replaces its other files at the next start`,
    )
  }

  /** @returns the newest snapshot that failed to load */
  #readSnapshots(): SnapshotFile | undefined {
    let failed: SnapshotFile | undefined
    for (const snapshot of listSnapshots(this.#disk, this.#data)) {
      try {
        if (!isPlausibleSnapshot(this.#disk, snapshot)) throw new Error('it is incomplete')
        this.#loadSnapshot(snapshot)
        return failed
      } catch (error) {
        failed ??= snapshot
        this.#notices.push(`${snapshot.name} cannot be loaded: ${(error as Error).message}`)
      }
    }
    if (failed === undefined) return undefined
    const isMarker = markerFormat(this.#disk, failed) !== undefined
    const reason = isMarker ? ` (${this.#notices[0]})` : ''
    throw new Error(`no snapshot in ${this.#data} can be loaded${reason}`)
  }

  #loadSnapshot(snapshot: SnapshotFile): void {
    this.#trace.forget()
    const ports = { ...backupPorts, disk: this.#disk }
    loadAtOnce(readSnapshotOrCheckpoint({ ...ports, snapshot, loader: this.#trace }))
    this.#snapshotZxid = snapshot.zxid
    this.#lastZxid = snapshot.zxid
  }

  /** Collects the logged zxids from before the snapshot. The server would not read those logs, so damage there is ignored. */
  #readOlderLog(base: Zxid): void {
    const oldest = listLogs(this.#disk, this.#log)[0]?.zxid
    const known = new ZxidRanges()
    if (oldest !== undefined && oldest <= base) {
      if (oldest > 1) known.add(oldest - 1, 0)
      const reader = logAfter(this.#disk, this.#log, oldest - 1)
      try {
        while (reader.next() && reader.zxid <= base) known.add(reader.zxid)
        known.add(base)
        this.#held = known
        return
      } catch {
        // The snapshot covers the damaged part.
      } finally {
        reader.close()
      }
    }
    this.#held.add(base, 0)
  }

  #readLog(base: Zxid): void {
    const reader = logAfter(this.#disk, this.#log, base, { expectedZxids: this.#expectedZxids })
    try {
      while (reader.next()) {
        this.#lastZxid = reader.zxid
        this.#lastTimeMs = readLong(reader.bytes, reader.start + timeAt)
        this.#held.add(reader.zxid)
        this.#trace.transaction(reader.bytes.subarray(reader.start, reader.end))
      }
      const tail = reader.tails.at(-1)
      if (tail?.corruptAfter === reader.zxid || tail?.corruptAfter === -1)
        throw new Error(
          `the last record of ${tail.file} is corrupt, and may have been acknowledged`,
        )
      if (tail?.kind === 'torn')
        this.#notices.push(
          `${tail.discardedBytes} bytes at the end of ${tail.file} are an incomplete write, which the next start truncates`,
        )
    } finally {
      reader.close()
    }
  }
}

export function logAfter(
  disk: Disk,
  directory: string,
  after: Zxid,
  more: Pick<TxnLogReaderOptions, 'expectedZxids' | 'places'> = {},
): TxnLogReader {
  return new TxnLogReader({
    ...more,
    disk,
    directory,
    after,
    platform: nativePlatform,
    mayOverlap: true,
  })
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
