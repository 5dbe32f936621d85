/**
 * Replaces this server's entire ledger with a snapshot received from the leader.
 *
 * All other ledger is removed, because a log with a gap must never be sent to another server (ZOOKEEPER-2846), and because a newer
 * snapshot from a discarded ledger must not be chosen at the next start (ZOOKEEPER-1549). This takes several steps, and a crash between
 * them must neither lose acknowledged transactions nor mix the two ledgers. Therefore:
 *
 * 1. The state is made durable as `received.<hex zxid>` before anything else is touched. From then on, that file is the ledger.
 * 2. Each start finishes the remaining steps for such a file before it looks for a snapshot. The file is renamed to a snapshot once no
 *    other snapshot or log is left.
 */
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import {
  type DataFile,
  listLogs,
  listSnapshots,
  removeFiles,
  snapshotName,
} from '../disk/data-directories.ts'
import type { Disk, Done } from '../disk/disk.ts'
import { inSteps, type Step } from '../disk/steps.ts'
import { LogError } from '../log-error.ts'
import { markerFormat } from '../recovery/checkpoint-marker.ts'

/** The version-2 folders. */
export interface LedgerDirectories {
  readonly dataDirectory: string
  readonly logDirectory: string
  /** Whether the store that a received checkpoint marker stands for is known to be the current one. Default false. */
  readonly hasReceivedStore?: boolean
}

const prefix = 'received.'

/** The point of no return: replaces the ledger with the durable file `temporary`, a complete snapshot at `zxid`. */
export function adoptReceivedState(
  disk: Disk,
  directories: LedgerDirectories,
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

/** The file that will replace the ledger at the next start, if an {@link adoptReceivedState} was interrupted. */
export function pendingReceivedState(disk: Disk, dataDirectory: string): DataFile | undefined {
  for (const name of disk.list(dataDirectory)) {
    const zxid = receivedZxid(name)
    if (zxid !== undefined) return { name, path: `${dataDirectory}/${name}`, zxid }
  }
  return undefined
}

/** Completes an interrupted {@link adoptReceivedState}, if there is one. Like any {@link Step}, it may throw. */
export function finishReceivedState(disk: Disk, directories: LedgerDirectories, done: Done): void {
  const { dataDirectory, logDirectory } = directories
  const received = pendingReceivedState(disk, dataDirectory)
  if (received === undefined) return done()
  if (directories.hasReceivedStore !== true) refuseReceivedStore(disk, received)
  // Newest first: after a crash, a version that ignores the received file finds a shorter ledger, not one with a gap.
  const logs = listLogs(disk, logDirectory).toReversed()
  // An election waits for each fsync, so the removals in one directory share theirs.
  const [separate, shared] = logDirectory === dataDirectory ? [[], logs] : [logs, []]
  inSteps(
    [
      (next) => removeFiles(disk, logDirectory, separate, next),
      (next) =>
        removeFiles(disk, dataDirectory, [...shared, ...listSnapshots(disk, dataDirectory)], next),
      renaming(disk, received.path, dataDirectory, snapshotName(received.zxid)),
    ],
    done,
  )
}

/** @throws LogError STORE_REQUIRED if the file is a checkpoint marker. Only a start with the store can finish or undo its installation. */
export function refuseReceivedStore(disk: Disk, received: DataFile): void {
  if (markerFormat(disk, { ...received, compression: 'none' }) === undefined) return
  throw new LogError(
    'STORE_REQUIRED',
    'the server stopped while it installed a store from its leader. Start it once with quorate.storage=rocksdb, stop it when it has loaded its data, and try again',
    { file: received.path },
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
