/**
 * Changes to the store and its checkpoints that must agree with the files in dataDir.
 *
 * 1. A checkpoint is complete before its marker is written, and only a checkpoint with a marker is restored. A purge treats the marker
 *    files as snapshots, so it keeps the log back to every such checkpoint.
 * 2. While the newest snapshot file is not a marker, that file is authoritative and the store is ignored. After a crash during a migration
 *    or an installation, the next start therefore just repeats it.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { indexAt } from '../../directory/inventory.ts'
import {
  listLogs,
  listSnapshots,
  removeFiles,
  snapshotName,
  versionDirectory,
} from '../../disk/data-directories.ts'
import type { Done } from '../../disk/disk.ts'
import { inSteps, type Step } from '../../disk/steps.ts'
import { listMarkers, writeMarker } from '../checkpoint-marker.ts'
import { type OpenStore, storeFailed, type StoreLocation } from './open-store.ts'
import { clearStoreCheck } from './store-check.ts'

/** Few checkpoints are kept, as each pins files that the store has compacted away. A purge keeps the log for at least three. */
const checkpointCount = 2

/** The checkpoints that can be restored, newest first. */
export function markedCheckpoints({ disk, dataDirectory, store }: StoreLocation): Zxid[] {
  const markers = listSnapshots(disk, versionDirectory(dataDirectory))
  return store.directory
    .listCheckpoints()
    .filter((zxid) => markers.some((marker) => marker.zxid === zxid))
}

/** Saves the store, which holds the tree at `zxid` durably and has no write in flight, and removes the oldest checkpoints. */
export function saveCheckpoint(
  location: StoreLocation,
  { store }: OpenStore,
  zxid: Zxid,
  done: Done,
): void {
  const { disk, dataDirectory } = location
  const { directory } = location.store
  const removeOld: Step = (next) => {
    const kept = markedCheckpoints(location).slice(0, checkpointCount)
    for (const old of directory.listCheckpoints())
      if (!kept.includes(old)) directory.removeCheckpoint(old)
    next()
  }
  inSteps(
    [
      (next) => store.checkpoint(zxid, next),
      (next) => writeMarker(disk, versionDirectory(dataDirectory), zxid, next),
      removeOld,
    ],
    (error) => done(error && storeFailed('checkpoint', error)),
  )
}

/** Takes the closed store back to a checkpoint, and removes the newer checkpoints. */
export function restoreCheckpoint({ store }: StoreLocation, zxid: Zxid, done: Done): void {
  const { directory } = store
  const removeNewer: Step = (next) => {
    for (const newer of directory.listCheckpoints())
      if (newer > zxid) directory.removeCheckpoint(newer)
    next()
  }
  inSteps([(next) => directory.restoreCheckpoint(zxid, next), removeNewer], (error) =>
    done(error && storeFailed('restore', error)),
  )
}

/**
 * Makes a new, durable store the current one, and replaces the snapshot that it was loaded from with a checkpoint marker file.
 * @param keptZxid the log is kept from here on, and must have no gap after it
 */
export function adoptStore(
  location: StoreLocation,
  created: OpenStore,
  done: Done,
  keptZxid: Zxid = Infinity,
): void {
  const { disk } = location
  const data = versionDirectory(location.dataDirectory)
  const log = versionDirectory(location.logDirectory)
  const zxid = created.tree.lastZxid
  // Only the older snapshots show where the older logs have gaps, so both are removed together.
  const removeOlderLogs: Step = (next) => {
    const logs = listLogs(disk, log)
    removeFiles(disk, log, logs.slice(0, indexAt(logs, Math.min(zxid, keptZxid))), next)
  }
  const removeOtherSnapshots: Step = (next) => {
    const others = listSnapshots(disk, data).filter((file) => file.zxid !== zxid)
    removeFiles(disk, data, others, next)
  }
  const removeCompressed: Step = (next) => {
    const others = listSnapshots(disk, data).filter(({ name }) => name !== snapshotName(zxid))
    clearStoreCheck(location)
    removeFiles(disk, data, others, next)
  }
  inSteps(
    [
      (next) => location.store.directory.replace(created.store, next),
      removeOlderLogs,
      removeOtherSnapshots,
      (next) => saveCheckpoint(location, created, zxid, next),
      removeCompressed,
    ],
    (error) => done(error && storeFailed('install', error)),
  )
}

/** Removes the markers and then the store. A snapshot must have taken their place. */
export function removeStore(location: StoreLocation, done: Done): void {
  const { disk, store } = location
  const data = versionDirectory(location.dataDirectory)
  const removeMarkers: Step = (next) => {
    clearStoreCheck(location)
    removeFiles(disk, data, listMarkers(disk, data).toReversed(), next)
  }
  inSteps([removeMarkers, (next) => store.directory.remove(next)], (error) =>
    done(error && storeFailed('remove', error)),
  )
}
