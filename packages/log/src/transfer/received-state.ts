/**
 * A whole state that came from the leader takes the place of all history that this server had.
 *
 * All other history goes, because a log with a hole must never be handed on (ZOOKEEPER-2846), and because a newer snapshot of
 * a history that was dropped must not win at the next start (ZOOKEEPER-1549). That takes several steps, and a crash between two of them
 * may leave neither the state without what was acknowledged, nor both histories mixed. So:
 *
 * 1. The state is a durable file `received.<hex zxid>` before anything else is touched: from then on it is the history.
 * 2. Each start, before it looks for a snapshot, finishes what is left to do for such a file. It gets the name of a snapshot when
 *    no other snapshot or log is left.
 */
import { formatZxid, type Zxid } from '@quorate/protocol'
import {
  type DataFile,
  listLogs,
  listSnapshots,
  removeFiles,
  snapshotName,
} from '../disk/data-directories.ts'
import type { Disk, Done } from '../disk/disk.ts'
import { inSteps, type Step } from '../disk/steps.ts'

/** The version-2 folders. */
export interface HistoryDirectories {
  readonly dataDirectory: string
  readonly logDirectory: string
}

const prefix = 'received.'

/** The point of no return: puts the durable file `temporary`, a whole snapshot at `zxid`, in the place of the history. */
export function adoptReceivedState(
  disk: Disk,
  directories: HistoryDirectories,
  state: { readonly temporary: string; readonly zxid: Zxid },
  done: Done,
): void {
  const { dataDirectory } = directories
  const name = `${prefix}${formatZxid(state.zxid)}`
  inSteps(
    [
      renaming(disk, state.temporary, dataDirectory, name),
      (next) => finishReceivedState(disk, directories, next),
    ],
    done,
  )
}

/** The file that the next start makes the whole history of, if an {@link adoptReceivedState} was interrupted. */
export function pendingReceivedState(disk: Disk, dataDirectory: string): DataFile | undefined {
  for (const name of disk.list(dataDirectory)) {
    const zxid = receivedZxid(name)
    if (zxid !== undefined) return { name, path: `${dataDirectory}/${name}`, zxid }
  }
  return undefined
}

/** Does what an interrupted {@link adoptReceivedState} left to do, if anything. A {@link Step}: it may throw. */
export function finishReceivedState(disk: Disk, directories: HistoryDirectories, done: Done): void {
  const { dataDirectory, logDirectory } = directories
  const received = pendingReceivedState(disk, dataDirectory)
  if (received === undefined) return done()
  inSteps(
    [
      // Newest first: a version that knows nothing of the file finds a shorter history then, not one with a hole.
      (next) => removeFiles(disk, logDirectory, listLogs(disk, logDirectory).toReversed(), next),
      (next) => removeFiles(disk, dataDirectory, listSnapshots(disk, dataDirectory), next),
      renaming(disk, received.path, dataDirectory, snapshotName(received.zxid)),
    ],
    done,
  )
}

function renaming(disk: Disk, path: string, directory: string, name: string): Step {
  return (done) => {
    disk.rename(path, `${directory}/${name}`)
    disk.syncNames(directory, done)
  }
}

function receivedZxid(name: string): Zxid | undefined {
  const hex = name.slice(prefix.length)
  return name.startsWith(prefix) && /^[0-9a-f]{1,14}$/.test(hex)
    ? Number.parseInt(hex, 16)
    : undefined
}
