/**
 * Replaces this server's ledger with a store whose files came from another server. The steps are those of a received snapshot
 * (received-state.ts), except that `received.<zxid>` is only a checkpoint marker:
 *
 * 1. The new store gets a checkpoint, and then the marker is made durable. The old ledger is still complete.
 * 2. The new store becomes the current one. This is the point of no return.
 * 3. The old log and markers are removed.
 *
 * A start that finds the marker goes on with step 3 if the current store has that checkpoint, and otherwise removes the marker.
 */
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { versionDirectory } from '../../disk/data-directories.ts'
import type { Done } from '../../disk/disk.ts'
import { inSteps } from '../../disk/steps.ts'
import { finishReceivedState, pendingReceivedState } from '../../transfer/received-state.ts'
import { markerFormat, writeMarker } from '../checkpoint-marker.ts'
import { restoreCheckpoint } from './checkpoints.ts'
import { type OpenStore, storeFailed, type StoreLocation } from './open-store.ts'
import { clearStoreCheck } from './store-check.ts'

/** @param received a new, durable store that has been read in full */
export function adoptReceivedStore(location: StoreLocation, received: OpenStore, done: Done): void {
  const { disk, store } = location
  const data = versionDirectory(location.dataDirectory)
  const zxid = received.tree.lastZxid
  inSteps(
    [
      (next) => received.store.checkpoint(zxid, next),
      (next) => writeMarker(disk, data, zxid, next, `received.${formatZxid(zxid)}`),
      (next) => store.directory.replace(received.store, next),
      (next) => removeOldLedger(location, next),
    ],
    (error) => done(error && storeFailed('install', error)),
  )
}

/** Completes or undoes an interrupted {@link adoptReceivedStore}, if there is one. The store must be closed. */
export function finishReceivedStore(location: StoreLocation, done: Done): void {
  const { disk, store } = location
  const data = versionDirectory(location.dataDirectory)
  const marker = pendingReceivedState(disk, data)
  if (marker === undefined || markerFormat(disk, { ...marker, compression: 'none' }) === undefined)
    return done()
  if (!store.directory.listCheckpoints().includes(marker.zxid)) {
    disk.remove(marker.path)
    return disk.syncNames(data, done)
  }
  inSteps(
    [
      // A killed process may not have made the marker durable.
      (next) => disk.syncNames(data, next),
      // The old store may have a checkpoint at the same zxid. It holds the same tree, but that store may have moved on.
      (next) => restoreCheckpoint(location, marker.zxid, next),
      (next) => removeOldLedger(location, next),
    ],
    done,
  )
}

function removeOldLedger(location: StoreLocation, done: Done): void {
  const dataDirectory = versionDirectory(location.dataDirectory)
  const logDirectory = versionDirectory(location.logDirectory)
  clearStoreCheck(location)
  finishReceivedState(location.disk, { dataDirectory, logDirectory, hasReceivedStore: true }, done)
}
