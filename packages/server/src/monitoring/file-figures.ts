/** What monitoring reports about the files of a server. It is measured in the disk's background. */
import { stat } from 'node:fs/promises'
import {
  directorySizes,
  listLogs,
  listSnapshots,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { readInBackground } from '../disk/background-files.ts'
import { inPoolShare } from '../disk/pool-shares.ts'
import type { DirectorySizes, FileRange } from '../four-letter-words/inspected-server.ts'
import type { Directories } from '../storage/log-marker.ts'

const waitMsMax = 2_000

/** Concurrent callers share one measurement. While it is overdue they get the previous result, so probes do not wait for a stalled disk. */
export function sharedMeasurement<T>(measure: () => Promise<T>, initial: T): () => Promise<T> {
  let last = initial
  let running: Promise<T> | undefined
  return () =>
    (running ??= new Promise((resolve, reject) => {
      const timer = setTimeout(() => resolve(last), waitMsMax).unref()
      measure()
        .finally(() => {
          clearTimeout(timer)
          running = undefined
        })
        .then((result) => resolve((last = result)), reject)
    }))
}

/** @param replicas the server's own directories, followed by those of its data groups */
export function totalSizes(
  disk: Disk,
  replicas: readonly [Directories, ...Directories[]],
  storeBytes: number,
): DirectorySizes {
  let dataBytes = storeBytes
  let logBytes = 0
  for (const { dataDir, dataLogDir } of replicas) {
    const directories = { data: versionDirectory(dataDir), log: versionDirectory(dataLogDir) }
    const sizes = directorySizes(disk, directories)
    dataBytes += sizes.dataBytes
    logBytes += sizes.logBytes
  }
  // If both are the same directory, Apache ZooKeeper reports its total size for each.
  if (versionDirectory(replicas[0].dataDir) !== versionDirectory(replicas[0].dataLogDir))
    return { dataDirBytes: dataBytes, dataLogDirBytes: logBytes }
  return { dataDirBytes: dataBytes + logBytes, dataLogDirBytes: dataBytes + logBytes }
}

export async function fileRangeOf(
  disk: Disk,
  { dataDir, dataLogDir }: Directories,
): Promise<FileRange> {
  const [log, snapshot] = await readInBackground(disk, (view) => [
    listLogs(view, versionDirectory(dataLogDir))[0],
    listSnapshots(view, versionDirectory(dataDir))[0],
  ])
  const file = snapshot && (await inPoolShare(() => stat(snapshot.path)).catch(() => undefined))
  return {
    firstLogZxid: log?.zxid,
    lastSnapshotZxid: snapshot?.zxid,
    lastSnapshotMs: file?.mtimeMs,
  }
}
