/**
 * What `quorate accept-loss --discard` does to the files of a member. The disk must be a blocking one.
 *
 * 1. No file of the ledger is deleted. Each run moves them into a new folder `version-2/replaced-<number>`, which no server removes.
 * 2. From the first change until the last, a repair note keeps the server from trusting its files, and from voting.
 * 3. Afterwards the server has an empty tree, and knows nothing that it has committed. It keeps its promised epoch, so that no epoch is
 *    used twice. It votes at once, because a single server with the chosen ledger needs its vote.
 */
import { basename } from 'node:path'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { groupsDirectory } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { backupRecordName } from '@quorate/log/backup/stored-backups'
import { discardMarkerName, discardMarkerText } from '@quorate/log/damage/discard-marker'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { repairNoteName, writeRepairNote } from '@quorate/log/damage/repair-note'
import { repairCountOf } from '@quorate/log/damage/set-aside'
import { fileKinds } from '@quorate/log/directory/file-kinds'
import { ledgerEntries } from '@quorate/log/directory/ledger-aside'
import { listFiles, ofKind } from '@quorate/log/directory/inventory'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { formatHardState, hardStateFileName } from '@quorate/consensus/engine/hard-state'
import { readDataEngine } from '@quorate/server/storage/data-engine'
import { restoredFileName } from '@quorate/server/storage/restored-data'
import type { Change } from '../commit/commit.ts'
import { replacedFolderName, ReplicaFiles } from '../commit/replica-files.ts'
import { copyFile } from '../history/ledger-files.ts'
import { type EngineFile, findEngine, type FoundEngine, type Replica } from './engine-state.ts'
import { emptyBase, unlessDamaged } from './prefix-bases.ts'
import { stagingDirectoryOf } from './replica-loss.ts'

const unfinished = '"quorate accept-loss --discard" was interrupted, and must be run again'

export class LedgerDiscard implements Change {
  readonly replica: Replica
  /** The highest zxid that the mark or the name of a file shows. The ledger of the root group reaches at least so far. */
  readonly highestZxid: Zxid
  readonly hasGroups: boolean
  /** Where the files go, on each volume. */
  readonly folders: readonly string[]
  readonly engineFiles: readonly EngineFile[]
  readonly #disk: Disk
  readonly #files: ReplicaFiles
  readonly #number: number

  /** Only reads. @throws if another tool has not finished with these files */
  constructor(disk: Disk, replica: Replica) {
    const files = (this.#files = new ReplicaFiles(disk, replica))
    this.replica = replica
    this.#disk = disk
    unlessDamaged(() => readDataEngine(disk, replica))
    this.highestZxid = ofKind(listFiles(disk, replica), 'snapshot', 'log', 'received').reduce(
      (highest, { zxid }) => Math.max(highest, zxid),
      readDurableMark(disk, files.directory)?.durable ?? 0,
    )
    this.hasGroups = disk.list(groupsDirectory(replica.dataDir)).length > 0
    let number = 1
    while (foldersOf(replica, number).some((folder) => disk.list(folder).length > 0)) number++
    this.#number = number
    this.folders = foldersOf(replica, number)
    this.engineFiles = emptyEngineFiles(findEngine(disk, replica, this.highestZxid), replica)
  }

  block(): void {
    const disk = this.#disk
    const { directory } = this.#files
    disk.makeDirectory(directory)
    disk.makeDirectory(versionDirectory(this.replica.dataLogDir))
    const number = repairCountOf(disk.list(directory)) + 1
    writeRepairNote(disk, directory, { reason: unfinished, number, isSetAside: false }, rethrow)
  }

  /** The engine's files are written while the old ledger still shows its epochs. */
  install(): void {
    const files = this.#files
    files.movePartitionsAside(this.#number)
    this.#replaceEngineFiles()
    this.#setLedgerAside()
    emptyBase(this.#disk).save(files.directory)
    files.resetLogMarker()
    files.write(discardMarkerName, discardMarkerText)
  }

  release(): void {
    this.#files.remove(repairNoteName)
  }

  #replaceEngineFiles(): void {
    const disk = this.#disk
    const files = this.#files
    const folder = this.folders[0]!
    disk.makeDirectory(folder)
    for (const [name] of this.engineFiles.filter(([each]) => files.has(each)))
      unlessDamaged(() =>
        copyFile(disk, { from: `${files.directory}/${name}`, to: `${folder}/${name}` }),
      )
    disk.syncNames(folder, rethrow)
    for (const [name, text] of this.engineFiles) files.write(name, text)
  }

  #setLedgerAside(): void {
    const disk = this.#disk
    const files = this.#files
    const { dataDir: root } = this.replica
    for (const entries of ledgerEntries(disk, this.replica, ({ name }) => name === repairNoteName))
      files.moveAside(this.#number, entries)
    const records = [backupRecordName, restoredFileName].filter((name) => files.has(name))
    files.moveAside(this.#number, { root, from: files.directory, names: records })
    const names = [fileKinds.journal.folder, basename(stagingDirectoryOf(this.replica))].filter(
      (name) => disk.list(`${root}/${name}`).length > 0,
    )
    files.moveAside(this.#number, { root, from: root, names })
  }
}

function foldersOf({ dataDir, dataLogDir }: Replica, number: number): readonly string[] {
  const roots = [...new Set([dataDir, dataLogDir])]
  return roots.map((root) => `${versionDirectory(root)}/${replacedFolderName(number)}`)
}

function emptyEngineFiles(
  { engine = 'zab', epoch, state }: FoundEngine,
  { member }: Replica,
): readonly EngineFile[] {
  if (engine === 'zab')
    return [
      ['acceptedEpoch', String(epoch)],
      ['currentEpoch', '0'],
    ]
  // A forgotten vote must not be given again.
  const votedFor = state?.epoch === epoch ? state.votedFor : member!.serverId
  const founder = { engine, clusterId: '', standing: 'founding', epoch, votedFor } as const
  return [
    [hardStateFileName, formatHardState({ ...founder, acceptedEpoch: 0 })],
    ['currentEpoch', `quorate/1 ${engine}\n`],
  ]
}
