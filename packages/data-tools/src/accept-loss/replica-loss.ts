/**
 * What `quorate accept-loss` does to one replica. The disk must be a blocking one.
 *
 * 1. The intact prefix is complete in the folder `accept-loss` before any file changes. From then until the end, a repair note keeps the
 *    server from trusting its files, and makes a repeated command continue from that folder.
 * 2. Every replaced file is kept as `damaged.<number>.<name>`. Each run uses a new number, so it overwrites none.
 */
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { rethrow } from '@quorate/log/disk/steps'
import { pendingReceivedState, refuseReceivedStore } from '@quorate/log/transfer/received-state'
import { writeAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { durableMarkName } from '@quorate/log/damage/durable-mark'
import { readRepairNote, repairNoteName, writeRepairNote } from '@quorate/log/damage/repair-note'
import { damagedName, repairCountOf } from '@quorate/log/damage/set-aside'
import { ledgerEntries, moveAside } from '@quorate/log/directory/ledger-aside'
import type { ListedFile } from '@quorate/log/directory/inventory'
import { isLogFolderLost } from '@quorate/log/directory/log-continuity'
import { isForUndo } from '@quorate/log/directory/undo-files'
import { refuseMixedDirectories } from '@quorate/log/recovery/recovery'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { readDataEngine } from '@quorate/server/storage/data-engine'
import { type Directories, logMarkerPath } from '@quorate/server/storage/log-marker'
import { findLostFiles } from '@quorate/server/storage/lost-files'
import { misplacedLogOf } from '@quorate/server/storage/misplaced-log'
import type { Change } from '../commit/commit.ts'
import { ReplicaFiles } from '../commit/replica-files.ts'
import {
  clearLedger,
  copyFile,
  type LedgerFiles,
  installLedger,
  settleLedger,
  verifiedLedger,
} from '../history/ledger-files.ts'
import { surveyTransactions } from '../history/ledger-survey.ts'
import {
  chosenEpochOf,
  engineChanges,
  type EngineFile,
  type KeptLedger,
  type Replica,
} from './engine-state.ts'
import { type IntactPrefix, intactPrefixOf } from './intact-prefix.ts'
import { unlessDamaged } from './prefix-bases.ts'

const unfinished = '"quorate accept-loss" was interrupted, and must be run again'

export function stagingDirectoryOf({ dataDir }: Directories): string {
  return `${dataDir}/accept-loss`
}

export class ReplicaLoss implements Change {
  readonly replica: Replica
  /** Why the snapshots and logs are replaced. Undefined if they stay. */
  readonly problem: string | undefined
  readonly kept: KeptLedger
  readonly engineFiles: readonly EngineFile[]
  /** Whether a Raft or Paxos replica was still waiting for a leader's data, and gets its vote without it. */
  readonly isJoining: boolean
  /** The files that are removed. */
  readonly evidence: readonly string[]
  /** The number in the names of the files that are set aside. */
  readonly number: number
  readonly #disk: Disk
  readonly #files: ReplicaFiles
  readonly #staging: Directories
  /** Undefined if there is nothing to stage. */
  readonly #prefix: IntactPrefix | undefined
  #staged: LedgerFiles | undefined

  /** Only reads. */
  constructor(disk: Disk, replica: Replica) {
    const files = (this.#files = new ReplicaFiles(disk, replica))
    const staging = stagingDirectoryOf(replica)
    this.replica = replica
    this.#disk = disk
    this.#staging = { dataDir: staging, dataLogDir: staging }
    this.number = repairCountOf(disk.list(files.directory)) + 1
    this.evidence = [durableMarkName, repairNoteName].filter((name) => files.has(name))
    checkUsable(disk, files)
    this.isJoining =
      unlessDamaged(() => readDataEngine(disk, replica))?.hardState?.standing === 'joining'
    const note = readRepairNote(disk, files.directory)
    // After a leader has begun to repair the server, the staged files are obsolete.
    const isResumed =
      note?.reason === unfinished &&
      !note.isSetAside &&
      listSnapshots(disk, versionDirectory(staging)).length > 0
    const prefix = intactPrefixOf(disk, isResumed ? this.#staging : replica)
    const survey = surveyTransactions(disk, replica)
    const isReceived = pendingReceivedState(disk, files.directory) !== undefined
    const [newest] = listSnapshots(disk, files.directory)
    const hasLostFiles = replica.group === 0 && findLostFiles(disk, replica) !== undefined
    if (survey.problem !== undefined || hasLostFiles) refuseMisplacedLog(disk, replica)
    this.problem = survey.problem
    if (!isReceived && survey.snapshotZxid !== newest?.zxid) this.problem ??= survey.notices[0]
    if (survey.lastZxid !== prefix.lastZxid)
      this.problem ??= `the log, which ends at zxid 0x${formatZxid(survey.lastZxid)}, does not match the store or the snapshots`
    const { lastZxid } = survey
    if (this.problem === undefined) {
      const mayHaveLost = hasLostFiles || isLogFolderLost(disk, replica) || this.isJoining
      this.kept = { lastZxid, highestZxid: lastZxid, mayHaveLost }
    } else {
      this.kept = {
        ...prefix,
        mayHaveLost: survey.problem !== undefined || prefix.lastZxid !== lastZxid,
      }
      if (!isResumed) this.#prefix = prefix
    }
    this.engineFiles = engineChanges(disk, replica, this.kept)
  }

  stage(): void {
    if (this.problem === undefined) return
    if (this.#prefix !== undefined) {
      clearLedger(this.#disk, this.#staging)
      this.#prefix.save(versionDirectory(this.#staging.dataDir))
      settleLedger(this.#disk, this.#staging)
    }
    const staged = verifiedLedger(this.#disk, this.#staging, this.kept.lastZxid)
    if (typeof staged === 'string') throw new Error(`the copy is not usable: ${staged}`)
    this.#staged = staged
  }

  block(): void {
    this.#disk.makeDirectory(this.#files.directory)
    if (this.#staged === undefined) return
    const note = { reason: unfinished, number: this.number + 1, isSetAside: false }
    writeRepairNote(this.#disk, this.#files.directory, note, rethrow)
  }

  /** Lets the members that have the lost transactions give them up too. */
  record(): void {
    const epoch = chosenEpochOf(this.#disk, this.replica, this.kept)
    writeAcceptedLoss(this.#disk, this.#files.directory, epoch, rethrow)
  }

  /** The engine's files go first, while the old ledger still shows its epochs. */
  install(): void {
    const disk = this.#disk
    const files = this.#files
    for (const [name, text] of this.engineFiles) {
      const from = `${files.directory}/${name}`
      const to = `${files.directory}/${damagedName(this.number, name)}`
      if (files.has(name)) unlessDamaged(() => copyFile(disk, { from, to }))
      files.syncNames()
      files.write(name, text)
    }
    const logDirectory = versionDirectory(this.replica.dataLogDir)
    disk.makeDirectory(logDirectory)
    if (this.#staged !== undefined) {
      this.#setLedgerAside()
      installLedger(disk, this.#staged, this.replica)
    }
    // Without a mark, only the marker shows the next start that a snapshot needs no log.
    if (this.#staged !== undefined || listLogs(disk, logDirectory).length === 0)
      files.resetLogMarker()
  }

  release(): void {
    for (const name of [durableMarkName, repairNoteName]) this.#files.remove(name)
  }

  /** The repair note stays until the release. An export or `undo-1` stays unless it has transactions that are given up. */
  #setLedgerAside(): void {
    const stays = (file: ListedFile): boolean => {
      if (file.kind !== 'export' && !isForUndo(file)) return file.kind === 'evidence'
      return (file.lastZxid === Infinity ? file.zxid : file.lastZxid) <= this.kept.lastZxid
    }
    this.#files.write(damagedName(this.number), '')
    for (const entries of ledgerEntries(this.#disk, this.replica, stays))
      moveAside(this.#disk, entries, entries.from, (name) => damagedName(this.number, name))
  }
}

/** @throws if the log that seems lost exists in another directory */
function refuseMisplacedLog(disk: Disk, places: Directories): void {
  const misplaced = misplacedLogOf(disk, places)
  if (misplaced?.isFound !== true) return
  throw new Error(
    `${misplaced.advice}. That log still exists, so nothing was changed. To give it up anyway, remove ${logMarkerPath(places.dataDir)} and run this command again.`,
  )
}

/** @throws if the files only look damaged, because of a setting or the unfinished work of another tool */
function checkUsable(disk: Disk, files: ReplicaFiles): void {
  unlessDamaged(() => readDataEngine(disk, files.places))
  const received = pendingReceivedState(disk, files.directory)
  if (received !== undefined && !files.has(repairNoteName)) refuseReceivedStore(disk, received)
  const { dataDir: dataDirectory, dataLogDir: logDirectory } = files.places
  refuseMixedDirectories({ disk, dataDirectory, logDirectory })
}
