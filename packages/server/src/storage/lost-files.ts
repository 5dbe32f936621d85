/** Reads what `lostFilesOf` needs from a stopped server's directories, and words its answer. Nothing is written. */
import { tmpdir } from 'node:os'
import { dirname, resolve } from 'node:path'
import {
  listLogs,
  listSnapshots,
  type SnapshotFile,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { readEpoch } from '@quorate/log/disk/epoch-files'
import { readSnapshot } from '@quorate/log/snapshot/snapshot-reader'
import { pendingReceivedState } from '@quorate/log/transfer/received-state'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { readRepairNote } from '@quorate/log/damage/repair-note'
import { isLogFolderLost } from '@quorate/log/directory/log-continuity'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { counterOf } from '@quorate/protocol/txn/zxid'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { type FoundFiles, lostFilesOf } from '@quorate/replica/persistence/damage/lost-files'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import { nativeDecompressor } from '../platform/native-gzip.ts'
import { readEngineMarker } from './data-engine.ts'
import { type Directories, readLogMarker } from './log-marker.ts'
import { misplacedLogOf } from './misplaced-log.ts'

/** How many neighbours of dataDir are searched for its log. */
const neighboursSearchedMax = 256

/** Why the history may be incomplete although recovery would accept it. Unreadable directories are left for recovery to report. */
export function findLostFiles(disk: Disk, places: Directories): string | undefined {
  const absolute = { dataDir: resolve(places.dataDir), dataLogDir: resolve(places.dataLogDir) }
  return ifReadable(() => examine(disk, absolute))
}

function examine(disk: Disk, places: Directories): string | undefined {
  const { dataDir, dataLogDir } = places
  const directory = versionDirectory(dataDir)
  const hasLogs = listLogs(disk, versionDirectory(dataLogDir)).length > 0
  // Recovery deals with an unfinished repair or installation, and with logs in the wrong one of the two directories.
  if (readRepairNote(disk, directory) ?? pendingReceivedState(disk, directory)) return undefined
  if (!hasLogs && listLogs(disk, directory).length > 0) return undefined
  const [snapshot] = listSnapshots(disk, directory)
  const mark = readDurableMark(disk, directory)
  const isZab = readEngineMarker(disk, dataDir) === undefined
  const currentEpoch = isZab ? (readEpoch(disk, directory, 'currentEpoch') ?? 0) : 0
  const isBlank = snapshot !== undefined && !hasLogs && !mark && isBlankSnapshot(disk, snapshot)
  const stray = isBlank && dataLogDir === dataDir ? strayLogNear(disk, dataDir) : undefined
  const lost = lostFilesOf({
    mark,
    currentEpoch,
    snapshot: snapshot && { zxid: snapshot.zxid, isBlank },
    logs: hasLogs ? 'some' : isLogFolderLost(disk, places) ? 'no folder' : 'none',
    recordedLog: recordedLogOf(disk, places),
    hasStrayLog: stray !== undefined,
  })
  if (lost === undefined) return undefined
  if (lost === 'data')
    return `${directory} has no snapshot and there is no transaction log, but its currentEpoch file says ${currentEpoch}`
  const hint = stray === undefined ? '' : `, and ${stray} has logs without a snapshot`
  return `the writes after ${snapshot!.path} are missing, if there were any${hint}`
}

function recordedLogOf(disk: Disk, places: Directories): FoundFiles['recordedLog'] {
  const marker = readLogMarker(places.dataDir)
  if (marker === undefined) return 'unknown'
  if (marker.newestLogZxid === undefined) return 'none'
  return misplacedLogOf(disk, places)?.isFound === true ? 'moved' : 'some'
}

/** An ensemble that has never been written to has a snapshot at the start of each epoch. */
function isBlankSnapshot(disk: Disk, snapshot: SnapshotFile): boolean {
  if (counterOf(snapshot.zxid) !== 0) return false
  if (snapshot.zxid === 0) return true
  const loader: TreeLoader = {
    addSession() {},
    addAcl() {},
    addNode(bytes, pathStart, pathEnd) {
      const path = utf8Decode(bytes, pathStart, pathEnd)
      if (!/^\/?$|^\/zookeeper(\/config|\/quota)?$/.test(path)) throw new Error('it is not blank')
    },
    finish() {},
  }
  const ports = { disk, decompressor: nativeDecompressor }
  try {
    readSnapshot({ ...ports, snapshot, loader })
    return true
  } catch {
    return false
  }
}

/** A blank snapshot is also all that a server has until its first restart or `snapCount` writes, and only its log can show those. */
function strayLogNear(disk: Disk, dataDir: string): string | undefined {
  const holdsFirstLog = (root: string): boolean => {
    const folder = versionDirectory(root)
    const [first] = listLogs(disk, folder)
    return counterOf(first?.zxid ?? 0) === 1 && listSnapshots(disk, folder).length === 0
  }
  const parent = dirname(dataDir)
  // Unrelated programs share that directory.
  if (parent === tmpdir()) return undefined
  return (ifReadable(() => disk.list(parent)) ?? [])
    .slice(0, neighboursSearchedMax)
    .map((name) => resolve(parent, name))
    .find((root) => ifReadable(() => holdsFirstLog(root)))
}
