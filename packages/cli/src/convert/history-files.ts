/** Copies, fsyncs and moves the snapshots and logs of a stopped server, without interpreting them. The disk must be a blocking one. */
import {
  type DataFile,
  type Disk,
  type DiskFile,
  finishReceivedState,
  listLogs,
  listSnapshots,
  removeFiles,
  rethrow,
  versionDirectory,
} from '@quorate/log'
import { formatZxid, type Zxid } from '@quorate/protocol'
import { type HistoryPlaces, surveyTransactions } from '../recover/history-survey.ts'

const chunkBytes = 1_048_576

interface Folder {
  readonly directory: string
  readonly files: readonly DataFile[]
}

/** The files that a server needs to start with a history. */
export interface HistoryFiles {
  readonly lastZxid: Zxid
  readonly snapshots: readonly DataFile[]
  readonly logs: readonly DataFile[]
}

function foldersOf(disk: Disk, { dataDir, dataLogDir }: HistoryPlaces): readonly [Folder, Folder] {
  const data = versionDirectory(dataDir)
  const log = versionDirectory(dataLogDir)
  return [
    { directory: data, files: listSnapshots(disk, data) },
    { directory: log, files: listLogs(disk, log) },
  ]
}

/** Makes the history durable as it is seen now: a killed server may have left its last records in the page cache. */
export function settleHistory(disk: Disk, places: HistoryPlaces): void {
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

/** Reads the whole history. Returns its files, or a description of the problem if it does not end at `lastZxid`. */
export function verifiedHistory(
  disk: Disk,
  places: HistoryPlaces,
  lastZxid: Zxid,
): HistoryFiles | string {
  const survey = surveyTransactions(disk, places)
  if (survey.problem !== undefined) return survey.problem
  if (survey.lastZxid !== lastZxid)
    return `the history in ${places.dataDir} ends at zxid 0x${formatZxid(survey.lastZxid)} instead of 0x${formatZxid(lastZxid)}`
  const base = survey.snapshotZxid ?? 0
  const [snapshots, logs] = foldersOf(disk, places)
  const firstNeeded = logs.files.findLastIndex(({ zxid }) => zxid <= base)
  return {
    lastZxid,
    snapshots: snapshots.files.filter(({ zxid }) => zxid === base),
    logs: logs.files.slice(Math.max(0, firstNeeded)),
  }
}

/** Replaces whatever history `target` has, and verifies the copy. It is not atomic, but it can be repeated. */
export function copyHistory(disk: Disk, source: HistoryFiles, target: HistoryPlaces): void {
  const [snapshots, logs] = foldersOf(disk, target)
  for (const [{ directory, files: leftovers }, files] of [
    [snapshots, source.snapshots],
    [logs, source.logs],
  ] as const) {
    disk.makeDirectory(directory)
    removeFiles(disk, directory, leftovers, rethrow)
    for (const { name, path } of files) copyFile(disk, { from: path, to: `${directory}/${name}` })
    disk.syncNames(directory, rethrow)
  }
  const copy = verifiedHistory(disk, target, source.lastZxid)
  if (typeof copy === 'string') throw new Error(`the copy is not usable: ${copy}`)
}

/** Moves all snapshots and logs into a subdirectory of their `version-2`, which is certain to be on the same file system. */
export function moveHistoryAside(disk: Disk, places: HistoryPlaces, folderName: string): void {
  for (const { directory, files } of foldersOf(disk, places)) {
    const aside = `${directory}/${folderName}`
    if (files.length > 0) disk.makeDirectory(aside)
    for (const { name, path } of files) disk.rename(path, `${aside}/${name}`)
    // An interrupted run may have moved the files without making that durable.
    if (disk.list(aside).length > 0) disk.syncNames(aside, rethrow)
    disk.syncNames(directory, rethrow)
  }
}

function copyFile(disk: Disk, { from, to }: { readonly from: string; readonly to: string }): void {
  withFile(disk.openForRead(from), (source) =>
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
