/** The files of one stopped server during a restore. Nothing is deleted without a copy. The disk must be a blocking one. */
import { createHash } from 'node:crypto'
import type { BackupState } from '@quorate/log/backup/backup-state'
import { snapshotName, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { partitionMarkerName } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { snapshotCopyAt } from '@quorate/log/snapshot/snapshot-copy'
import { readSnapshot } from '@quorate/log/snapshot/snapshot-reader'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { backupRecordName } from '@quorate/log/backup/stored-backups'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { listFiles, ofKind } from '@quorate/log/directory/inventory'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { hardStateFileName } from '@quorate/consensus/engine/hard-state'
import {
  conversionFileName,
  readRestoreMarker,
  writeRestoreMarker,
} from '@quorate/server/storage/data-engine'
import { identityFileName, membershipFileName } from '@quorate/config/membership/membership-files'
import { restoredFileName, restoredFileText } from '@quorate/server/storage/restored-data'
import type { Change } from '../commit/commit.ts'
import { replacedFolderName, ReplicaFiles, writeText } from '../commit/replica-files.ts'
import { MembershipTrace } from '../history/membership-trace.ts'
import type { RestoreTarget } from './restore-targets.ts'

const stateFileNames = [
  backupRecordName,
  'currentEpoch',
  'acceptedEpoch',
  hardStateFileName,
  conversionFileName,
  restoredFileName,
]
/** The identity is last, because without it a `myid` file suggests an ensemble with server lines. */
const identityFileNames = [
  'myid',
  `${membershipFileName}.dynamic.next`,
  membershipFileName,
  identityFileName,
]

export class RestoredServer {
  readonly target: RestoreTarget
  readonly #disk: Disk
  readonly #files: ReplicaFiles

  constructor(disk: Disk, target: RestoreTarget) {
    this.target = target
    this.#disk = disk
    this.#files = new ReplicaFiles(disk, target)
  }

  /** The zxid of the unfinished restore that blocks this server from starting, if any. */
  get heldZxid(): Zxid | undefined {
    return readRestoreMarker(this.#disk, this.target.dataDir)
  }

  get hasData(): boolean {
    const names = [...stateFileNames, partitionMarkerName]
    return this.#zxidsInNames().length > 0 || names.some((name) => this.#files.has(name))
  }

  /** The highest epoch that the old files show. They may be damaged, so whatever is readable counts. */
  get highestEpoch(): number {
    const stored = stateFileNames.map((name) => {
      const text = this.#files.read(name) ?? ''
      return Number(/^(?:epoch=)?(\d{1,7})\s*$/m.exec(text)?.[1] ?? 0)
    })
    return this.#zxidsInNames().reduce(
      (max, zxid) => Math.max(max, epochOf(zxid)),
      Math.max(...stored, readDurableMark(this.#disk, this.#files.directory)?.epoch ?? 0),
    )
  }

  isStaged(zxid: Zxid): boolean {
    return this.#files.has(stagedName(zxid))
  }

  isInstalled(zxid: Zxid): boolean {
    return this.#files.has(snapshotName(zxid))
  }

  /** @param state undefined if an interrupted restore has staged it */
  changeTo(zxid: Zxid, state?: BackupState): Change {
    return {
      stage: () => state && this.#stage(state),
      block: () => this.#block(zxid),
      install: () => this.#install(zxid),
      release: () => this.#release(zxid),
    }
  }

  #stage(state: BackupState): void {
    const disk = this.#disk
    const { directory } = this.#files
    const { dataDir, dataLogDir, member } = this.target
    disk.makeDirectory(directory)
    disk.makeDirectory(versionDirectory(dataLogDir))
    for (const name of disk.list(directory))
      if (/^restore\.[0-9a-f]+(\.tmp)?$/.test(name)) disk.remove(`${directory}/${name}`)
    const options = { fileName: stagedName(state.tree.lastZxid) }
    const writer = new SnapshotWriter(disk, directory, state.openImage(), options)
    writeSnapshot(writer, rethrow)
    const snapshot = snapshotCopyAt(disk, writer.path)
    readSnapshot({ disk, snapshot, loader: new MembershipTrace() })
    if (member !== undefined && !disk.list(dataDir).includes('myid'))
      writeText(disk, `${dataDir}/myid`, `${member.id}\n`)
  }

  #block(zxid: Zxid): void {
    const files = this.#files
    if (this.heldZxid !== undefined) return files.syncNames()
    for (const name of stateFileNames.filter((each) => files.has(each)))
      files.write(`${replacedFolderName(epochOf(zxid))}/${name}`, files.read(name)!)
    writeRestoreMarker(this.#disk, this.target.dataDir, zxid, rethrow)
  }

  #install(zxid: Zxid): void {
    const files = this.#files
    const epoch = epochOf(zxid)
    const { directory } = files
    if (this.isStaged(zxid)) {
      files.moveLedgerAside(epoch)
      // The restored state is unpartitioned. A server with `quorate.partitions` partitions it again, into new groups.
      files.movePartitionsAside(epoch)
      this.#disk.rename(`${directory}/${stagedName(zxid)}`, `${directory}/${snapshotName(zxid)}`)
    }
    for (const name of stateFileNames) if (name !== 'currentEpoch') files.remove(name)
    files.resetLogMarker()
    const { isUnbound, member } = this.target
    if (isUnbound === true) this.#unbind(zxid)
    else files.write(restoredFileName, restoredFileText(zxid, 'bound'))
    if (member !== undefined)
      files.writeEngineState(member.engine, epoch, member.clusterId ?? clusterIdOf(zxid))
  }

  #release(zxid: Zxid): void {
    const { member } = this.target
    if (member === undefined) this.#files.remove('currentEpoch')
    else this.#files.writeCurrentEpoch(member.engine, epochOf(zxid))
  }

  /** Moves aside what is left of an earlier membership, and marks the data as that of a new ensemble. */
  #unbind(zxid: Zxid): void {
    const { dataDir } = this.target
    for (const name of identityFileNames)
      if (this.#disk.list(dataDir).includes(name))
        this.#files.moveAside(epochOf(zxid), { root: dataDir, from: dataDir, names: [name] })
    this.#files.write(restoredFileName, restoredFileText(zxid))
  }

  #zxidsInNames(): readonly Zxid[] {
    const files = listFiles(this.#disk, this.target)
    return ofKind(files, 'snapshot', 'log', 'received').map(({ zxid }) => zxid)
  }
}

function stagedName(zxid: Zxid): string {
  return `restore.${formatZxid(zxid)}`
}

/** Derives the consensus ID from the zxid, so that separately restored machines agree. The new ID keeps out servers with the old data. */
function clusterIdOf(zxid: Zxid): string {
  return createHash('sha256').update(`restore ${zxid}`).digest('hex').slice(0, 16)
}
