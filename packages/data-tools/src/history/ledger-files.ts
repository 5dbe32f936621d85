/** Verifies, copies and fsyncs the snapshots and logs of a stopped server. The disk must be a blocking one. */
import {
  type DataFile,
  listLogs,
  listSnapshots,
  removeFiles,
  type SnapshotFile,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import type { Disk, DiskFile } from '@quorate/log/disk/disk'
import { groupDirectory } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { finishReceivedState } from '@quorate/log/transfer/received-state'
import { indexAt } from '@quorate/log/directory/inventory'
import { readFile } from '@quorate/log/disk/read-file'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Directories } from '@quorate/server/storage/log-marker'
import type { KeyValueView } from '@quorate/tree/stored/ports/key-value-store'
import { StoredImage } from '@quorate/tree/stored/stored-image'
import { openMarkedCheckpoint } from '../files/checkpoint-source.ts'
import { surveyTransactions } from './ledger-survey.ts'

const chunkBytes = 1_048_576

interface Folder {
  readonly directory: string
  readonly files: readonly DataFile[]
}

/** The files that a server needs to start with a ledger. */
export interface LedgerFiles {
  readonly lastZxid: Zxid
  readonly snapshots: readonly SnapshotFile[]
  readonly logs: readonly DataFile[]
}

/** The directories of one of a server's groups. Group 0 is the root group, or the only one. */
export function placesOfGroup(server: Directories, group: number): Directories {
  const of = (directory: string): string =>
    group === 0 ? directory : groupDirectory(directory, group)
  return { dataDir: of(server.dataDir), dataLogDir: of(server.dataLogDir) }
}

export function foldersOf(
  disk: Disk,
  { dataDir, dataLogDir }: Directories,
): readonly [Folder, Folder] {
  const data = versionDirectory(dataDir)
  const log = versionDirectory(dataLogDir)
  return [
    { directory: data, files: listSnapshots(disk, data) },
    { directory: log, files: listLogs(disk, log) },
  ]
}

/** Makes the ledger durable as it is seen now: a killed server may have left its last records in the page cache. */
export function settleLedger(disk: Disk, places: Directories): void {
  const dataDirectory = versionDirectory(places.dataDir)
  const logDirectory = versionDirectory(places.dataLogDir)
  for (const directory of [dataDirectory, logDirectory]) {
    disk.makeDirectory(directory)
    disk.syncNames(directory, rethrow)
  }
  finishReceivedState(disk, { dataDirectory, logDirectory }, rethrow)
  for (const { path } of foldersOf(disk, places).flatMap(({ files }) => files))
    withFile(disk.openForWrite(path, { truncate: false }), (file) => file.sync(rethrow))
}

/** Reads the whole ledger. Returns its files, or a description of the problem if it does not end at `lastZxid`. */
export function verifiedLedger(
  disk: Disk,
  places: Directories,
  lastZxid: Zxid,
): LedgerFiles | string {
  const survey = surveyTransactions(disk, places)
  if (survey.problem !== undefined) return survey.problem
  if (survey.lastZxid !== lastZxid)
    return `the history in ${places.dataDir} ends at zxid 0x${formatZxid(survey.lastZxid)} instead of 0x${formatZxid(lastZxid)}`
  const base = survey.snapshotZxid ?? 0
  const snapshots = listSnapshots(disk, versionDirectory(places.dataDir))
  const [, logs] = foldersOf(disk, places)
  return {
    lastZxid,
    snapshots: snapshots.filter(({ zxid }) => zxid === base),
    logs: logs.files.slice(indexAt(logs.files, base)),
  }
}

/**
 * Replaces whatever ledger `target` has, and verifies the copy. It is not atomic, but it can be repeated. A checkpoint is copied as
 * a snapshot, which a server in either storage mode can start from.
 */
export function copyLedger(disk: Disk, source: LedgerFiles, target: Directories): void {
  installLedger(disk, source, target)
  const copy = verifiedLedger(disk, target, source.lastZxid)
  if (typeof copy === 'string') throw new Error(`the copy is not usable: ${copy}`)
}

/** Like {@link copyLedger}, without the verification. */
export function installLedger(disk: Disk, source: LedgerFiles, target: Directories): void {
  clearLedger(disk, target)
  const [snapshots, logs] = foldersOf(disk, target)
  for (const snapshot of source.snapshots) copySnapshot(disk, snapshot, snapshots.directory)
  for (const { name, path } of source.logs)
    copyFile(disk, { from: path, to: `${logs.directory}/${name}` })
  for (const { directory } of [snapshots, logs]) disk.syncNames(directory, rethrow)
}

export function clearLedger(disk: Disk, places: Directories): void {
  for (const { directory, files } of foldersOf(disk, places)) {
    disk.makeDirectory(directory)
    removeFiles(disk, directory, files, rethrow)
  }
}

export function copySnapshot(disk: Disk, snapshot: SnapshotFile, directory: string): void {
  const checkpoint = openMarkedCheckpoint(disk, snapshot)
  if (checkpoint === undefined)
    return copyFile(disk, { from: snapshot.path, to: `${directory}/${snapshot.name}` })
  saveAsSnapshot(disk, checkpoint, directory)
}

/** Closes the view. */
export function saveAsSnapshot(disk: Disk, view: KeyValueView, directory: string): void {
  const image = new StoredImage(view)
  // A fuzzy tree has no valid digest. Omit the last zxid too, because Apache ZooKeeper would read that section as the digest.
  const isExact = image.exactZxid <= image.zxid
  const options = { writesDigest: isExact, writesLastZxid: isExact }
  writeSnapshot(new SnapshotWriter(disk, directory, image, options), rethrow)
}

export function copyFile(
  disk: Disk,
  { from, to }: { readonly from: string; readonly to: string },
): void {
  readFile(disk, from, (source) =>
    withFile(disk.openForWrite(to, { truncate: true }), (target) => {
      const size = source.size()
      const chunk = new Uint8Array(Math.min(size, chunkBytes))
      for (let position = 0; position < size; position += chunk.length)
        target.write(chunk, 0, source.read(chunk, 0, chunk.length, position), position, rethrow)
      target.sync(rethrow)
    }),
  )
}

function withFile(file: DiskFile, work: (file: DiskFile) => void): void {
  try {
    work(file)
  } finally {
    file.close()
  }
}
