/** The trees from which the intact part of a damaged ledger can start. */
import {
  listLogs,
  listSnapshots,
  type SnapshotFile,
  snapshotName,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { rethrow } from '@quorate/log/disk/steps'
import { markerFormat } from '@quorate/log/recovery/checkpoint-marker'
import { loadAtOnce } from '@quorate/log/recovery/sliced-load'
import { mayBeDamage } from '@quorate/log/recovery/stored/open-store'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { pendingReceivedState } from '@quorate/log/transfer/received-state'
import { decode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ServerError } from '@quorate/server/lifecycle/server-error'
import type { Directories } from '@quorate/server/storage/log-marker'
import { readTreeRecord } from '@quorate/tree/stored/format/tree-record'
import type { KeyValueView } from '@quorate/tree/stored/ports/key-value-store'
import { readStoredTree } from '@quorate/tree/stored/read-stored-tree'
import { Tree } from '@quorate/tree/tree'
import { backupPorts, readOnlyStores } from '../files/checkpoint-source.ts'
import { copySnapshot, saveAsSnapshot } from '../history/ledger-files.ts'
import { logAfter } from '../history/log-file.ts'
import { MembershipTrace } from '../history/membership-trace.ts'

export interface Base {
  readonly zxid: Zxid
  /** A fuzzy snapshot from Apache ZooKeeper is consistent only with the log up to this zxid. */
  readonly exactZxid: Zxid
  /** Writes it as a snapshot. */
  readonly save: (directory: string) => void
}

/** Newest first. Each has been read in full. */
export function* basesOf(disk: Disk, places: Directories): Generator<Base> {
  const directory = versionDirectory(places.dataDir)
  const snapshots = listSnapshots(disk, directory)
  let store = unlessDamaged(() => storeBase(disk, places))
  for (const snapshot of snapshots) {
    const base = unlessDamaged(() => snapshotBase(disk, snapshot))
    if (base === undefined) continue
    // A store beside a real snapshot may be left over from a ledger that was replaced.
    const isCheckpoint = markerFormat(disk, snapshot) !== undefined
    if (store !== undefined && isCheckpoint && store.zxid > base.zxid) yield store
    store = undefined
    yield base
  }
  if (store !== undefined) yield store
  if (snapshots.at(-1)?.zxid === 0 || unlessDamaged(() => logStartsEmpty(disk, places)) === true)
    yield emptyBase(disk)
}

/** A leader's snapshot whose installation was interrupted. It replaces all other files. */
export function receivedBase(disk: Disk, { dataDir }: Directories): Base | undefined {
  const file = pendingReceivedState(disk, versionDirectory(dataDir))
  return (
    file &&
    unlessDamaged(() =>
      snapshotBase(disk, { ...file, name: snapshotName(file.zxid), compression: 'none' }),
    )
  )
}

export function emptyBase(disk: Disk): Base {
  const save = (directory: string): void =>
    writeSnapshot(new SnapshotWriter(disk, directory, emptyTree().openImage()), rethrow)
  return { zxid: 0, exactZxid: 0, save }
}

/** Undefined if the files are at fault. Other errors, such as missing permissions, are no reason to give up data. */
export function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (isFileDamage(error)) return undefined
    throw error
  }
}

export function isFileDamage(error: unknown): boolean {
  const { code } = error as { readonly code?: unknown }
  const isRefusal = error instanceof ServerError && code !== 'HARD_STATE_BAD'
  return !isRefusal && code !== 'LOG_UNKNOWN_TYPE' && mayBeDamage(error)
}

function snapshotBase(disk: Disk, snapshot: SnapshotFile): Base {
  const options = { ...backupPorts, disk, snapshot, loader: new MembershipTrace() }
  const { digest, lastZxid = 0 } = loadAtOnce(backupPorts.read!(options))
  return {
    zxid: snapshot.zxid,
    exactZxid: Math.max(digest?.zxid ?? 0, lastZxid),
    save: (directory) => copySnapshot(disk, snapshot, directory),
  }
}

function storeBase(disk: Disk, { dataDir }: Directories): Base | undefined {
  const withView = <T>(use: (view: KeyValueView) => T): T | undefined => {
    const store = readOnlyStores(dataDir).open()
    try {
      return store && use(store.openView())
    } finally {
      store?.close()
    }
  }
  return withView((view) => {
    const { zxid, exactZxid } = readTreeRecord(view)
    for (const _ of readStoredTree(view, new MembershipTrace()));
    return {
      zxid,
      exactZxid: exactZxid === Infinity ? zxid : exactZxid,
      save: (directory) => withView((each) => saveAsSnapshot(disk, each, directory)),
    }
  })
}

/** Whether the oldest record was applied to an empty tree. Its zxid shows that only on a standalone server, but its digest always does. */
function logStartsEmpty(disk: Disk, { dataLogDir }: Directories): boolean {
  const directory = versionDirectory(dataLogDir)
  if (listLogs(disk, directory)[0]?.zxid === 1) return true
  const [first] = logAfter(disk, directory, 0)
  if (first === undefined) return false
  let isMatch = decode(txn, first.bytes).digest !== undefined
  emptyTree(() => (isMatch = false)).apply(first.bytes, 0, first.bytes.length)
  return isMatch
}

function emptyTree(digestMismatched: () => void = () => {}): Tree {
  const tree = new Tree({ extendedTypesEnabled: true, digestMismatched })
  tree.createSystemNodes()
  return tree
}
