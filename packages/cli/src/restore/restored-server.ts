/**
 * The files of one stopped server during a restore. Each step can be repeated after a crash. The disk must be a blocking one.
 *
 * 1. `stage` writes the new state under a name that a server ignores.
 * 2. `hold` writes a marker that blocks the server from starting.
 * 3. `install` moves the old history aside, and renames the new one into place. Nothing is deleted without a copy.
 * 4. `release` replaces the marker.
 */
import { createHash } from 'node:crypto'
import {
  type BackupState,
  type Disk,
  groupsDirectory,
  listLogs,
  listSnapshots,
  partitionGuardName,
  partitionMarkerName,
  pendingReceivedState,
  readSnapshot,
  rethrow,
  snapshotCopyAt,
  snapshotName,
  SnapshotWriter,
  versionDirectory,
  writeEpoch,
  writeFileAtomically,
  writeSnapshot,
} from '@quorate/log'
import { backupRecordName } from '@quorate/log/internal'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol'
import {
  conversionFileName,
  formatHardState,
  hardStateFileName,
  logMarkerPath,
  logMarkerText,
  memberHardState,
  nativePlatform,
  readRestoreMarker,
  readSmallFile,
  writeEngineMarker,
  writeRestoreMarker,
} from '@quorate/server'
import {
  identityFileName,
  membershipFileName,
  restoredFileName,
  restoredFileText,
} from '@quorate/server/internal'
import { moveHistoryAside } from '../convert/history-files.ts'
import { MembershipTrace } from '../recover/membership-trace.ts'
import { replacedFolderName, type RestoreTarget } from './restore-targets.ts'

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
  readonly #directory: string

  constructor(disk: Disk, target: RestoreTarget) {
    this.target = target
    this.#disk = disk
    this.#directory = versionDirectory(target.dataDir)
  }

  /** The zxid of the unfinished restore that blocks this server from starting, if any. */
  get heldZxid(): Zxid | undefined {
    return readRestoreMarker(this.#disk, this.target.dataDir)
  }

  get hasData(): boolean {
    const names = [...stateFileNames, partitionMarkerName]
    return this.#zxidsInNames().length > 0 || names.some((name) => this.#has(name))
  }

  /** The highest epoch that the old files show. They may be damaged, so whatever is readable counts. */
  get highestEpoch(): number {
    const stored = stateFileNames.map((name) => {
      const text = readSmallFile(this.#disk, this.#directory, name) ?? ''
      return Number(/^(?:epoch=)?(\d{1,7})\s*$/m.exec(text)?.[1] ?? 0)
    })
    return this.#zxidsInNames().reduce(
      (max, zxid) => Math.max(max, epochOf(zxid)),
      Math.max(...stored),
    )
  }

  isStaged(zxid: Zxid): boolean {
    return this.#has(stagedName(zxid))
  }

  isInstalled(zxid: Zxid): boolean {
    return this.#has(snapshotName(zxid))
  }

  stage(state: BackupState): void {
    const disk = this.#disk
    const { dataDir, dataLogDir, member } = this.target
    disk.makeDirectory(this.#directory)
    disk.makeDirectory(versionDirectory(dataLogDir))
    for (const name of disk.list(this.#directory))
      if (/^restore\.[0-9a-f]+(\.tmp)?$/.test(name)) disk.remove(`${this.#directory}/${name}`)
    const options = { platform: nativePlatform, fileName: stagedName(state.tree.lastZxid) }
    const writer = new SnapshotWriter(disk, this.#directory, state.openImage(), options)
    writeSnapshot(writer, rethrow)
    readSnapshot({
      disk,
      platform: nativePlatform,
      snapshot: snapshotCopyAt(disk, writer.path),
      loader: new MembershipTrace(),
    })
    if (member !== undefined && !disk.list(dataDir).includes('myid'))
      this.#write(`${dataDir}/myid`, `${member.id}\n`)
  }

  hold(zxid: Zxid): void {
    // A killed run may have renamed the marker without making that durable.
    if (this.heldZxid !== undefined) return this.#disk.syncNames(this.#directory, rethrow)
    const aside = `${this.#directory}/${replacedFolderName(zxid)}`
    for (const name of stateFileNames.filter((each) => this.#has(each))) {
      this.#disk.makeDirectory(aside)
      this.#write(`${aside}/${name}`, readSmallFile(this.#disk, this.#directory, name)!)
    }
    writeRestoreMarker(this.#disk, this.target.dataDir, zxid, rethrow)
  }

  install(zxid: Zxid): void {
    const disk = this.#disk
    if (this.isStaged(zxid)) {
      const aside = `${this.#directory}/${replacedFolderName(zxid)}`
      for (let file; (file = pendingReceivedState(disk, this.#directory)) !== undefined;) {
        disk.makeDirectory(aside)
        disk.rename(file.path, `${aside}/${file.name}`)
      }
      moveHistoryAside(disk, this.target, replacedFolderName(zxid))
      this.#movePartitionsAside(zxid)
      disk.rename(
        `${this.#directory}/${stagedName(zxid)}`,
        `${this.#directory}/${snapshotName(zxid)}`,
      )
    }
    for (const name of stateFileNames) if (name !== 'currentEpoch') this.#remove(name)
    // Without this marker, the first start would warn that the log is missing.
    const { dataDir, dataLogDir, member } = this.target
    this.#write(logMarkerPath(dataDir), logMarkerText(dataLogDir, null, dataDir))
    if (this.target.isUnbound === true) this.#unbind(zxid)
    const epoch = epochOf(zxid)
    if (member === undefined) return
    const { engine, clusterId = clusterIdOf(zxid) } = member
    if (engine === 'zab')
      writeEpoch(disk, this.#directory, { name: 'acceptedEpoch', value: epoch }, rethrow)
    else
      this.#write(
        `${this.#directory}/${hardStateFileName}`,
        formatHardState(memberHardState({ engine, clusterId, epoch })),
      )
  }

  release(zxid: Zxid): void {
    const { dataDir, member } = this.target
    if (member === undefined) this.#remove('currentEpoch')
    else if (member.engine !== 'zab') writeEngineMarker(this.#disk, dataDir, member.engine, rethrow)
    else
      writeEpoch(
        this.#disk,
        this.#directory,
        { name: 'currentEpoch', value: epochOf(zxid) },
        rethrow,
      )
  }

  /** Moves aside what is left of an earlier membership, and marks the data as that of a new ensemble. */
  #unbind(zxid: Zxid): void {
    const disk = this.#disk
    const { dataDir } = this.target
    const aside = `${this.#directory}/${replacedFolderName(zxid)}`
    for (const name of identityFileNames.filter((each) => disk.list(dataDir).includes(each))) {
      disk.makeDirectory(aside)
      disk.rename(`${dataDir}/${name}`, `${aside}/${name}`)
      for (const each of [aside, dataDir]) disk.syncNames(each, rethrow)
    }
    this.#write(`${this.#directory}/${restoredFileName}`, restoredFileText(zxid))
  }

  /** The restored state is unpartitioned. A server with `quorate.partitions` partitions it again, into new groups. */
  #movePartitionsAside(zxid: Zxid): void {
    const disk = this.#disk
    for (const parent of new Set([this.target.dataDir, this.target.dataLogDir])) {
      const directory = versionDirectory(parent)
      const aside = `${directory}/${replacedFolderName(zxid)}`
      const moves = [partitionMarkerName, partitionGuardName]
        .filter((name) => disk.list(directory).includes(name))
        .map((name) => ({ from: `${directory}/${name}`, to: `${aside}/${name}` }))
      if (disk.list(groupsDirectory(parent)).length > 0)
        moves.unshift({ from: groupsDirectory(parent), to: groupsDirectory(aside) })
      if (moves.length > 0) disk.makeDirectory(aside)
      for (const { from, to } of moves) disk.rename(from, to)
      // An interrupted run may have moved them without making that durable.
      if (disk.list(groupsDirectory(aside)).length > 0 || moves.length > 0)
        for (const each of [aside, directory, parent]) disk.syncNames(each, rethrow)
    }
  }

  #zxidsInNames(): readonly Zxid[] {
    const received = pendingReceivedState(this.#disk, this.#directory)
    return [
      ...listSnapshots(this.#disk, this.#directory),
      ...listLogs(this.#disk, versionDirectory(this.target.dataLogDir)),
      ...(received === undefined ? [] : [received]),
    ].map(({ zxid }) => zxid)
  }

  #has(name: string): boolean {
    return this.#disk.list(this.#directory).includes(name)
  }

  #write(path: string, text: string): void {
    writeFileAtomically(this.#disk, path, Buffer.from(text), rethrow)
  }

  #remove(name: string): void {
    if (this.#has(name)) this.#disk.remove(`${this.#directory}/${name}`)
    this.#disk.syncNames(this.#directory, rethrow)
  }
}

function stagedName(zxid: Zxid): string {
  return `restore.${formatZxid(zxid)}`
}

/** Derives the consensus ID from the zxid, so that separately restored machines agree. The new ID keeps out servers with the old data. */
function clusterIdOf(zxid: Zxid): string {
  return createHash('sha256').update(`restore ${zxid}`).digest('hex').slice(0, 16)
}
