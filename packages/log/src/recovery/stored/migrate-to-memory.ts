/** Converts a directory from format 2 to format 1, which Apache ZooKeeper reads. After a crash, running it again completes it. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { StoredImage } from '@quorate/tree/stored/stored-image'
import { versionDirectory } from '../../disk/data-directories.ts'
import type { Done } from '../../disk/disk.ts'
import { handOver, inSteps, type Step } from '../../disk/steps.ts'
import {
  SnapshotWriter,
  type SnapshotWriterOptions,
  writeSnapshot,
} from '../../snapshot/snapshot-writer.ts'
import { isStoredDirectory } from '../checkpoint-marker.ts'
import { removeStore } from './checkpoints.ts'
import { mayBeDamage, type OpenStore } from './open-store.ts'
import { requestStoreCheck } from './store-check.ts'
import { recoverStored, type StoredRecoveryOptions } from './stored-recovery.ts'

export interface MigrationOptions extends StoredRecoveryOptions {
  readonly snapshotOptions?: Partial<SnapshotWriterOptions> | undefined
}

/**
 * Writes a snapshot of the store, and removes the store once that snapshot is durable. The log after the store's zxid may be
 * uncommitted, so it stays in the log only.
 * @param done `zxid` is that of the snapshot; undefined if the directory needed none
 */
export function migrateToMemory(
  options: MigrationOptions,
  done: (error: Error | undefined, zxid?: Zxid) => void,
): void {
  let zxid: Zxid | undefined
  const convert: Step = (next) => {
    if (!mayNeedStore(options)) return next()
    recoverStored({ ...options, stopsAtCheckpoint: true }, (error, recovery) => {
      if (recovery === undefined) return next(error)
      const { open } = recovery
      zxid = open.tree.lastZxid
      open.onReadError = (cause) => mayBeDamage(cause) && requestStoreCheck(options)
      handOver(
        (written) => writeInSlices(open, options, written),
        (failure) => {
          open.close()
          next(failure)
        },
      )
    })
  }
  inSteps([convert, (next) => removeStore(options, next)], (error) => done(error, zxid))
}

/** Even if a snapshot is newer than every checkpoint, the store must be kept until that snapshot has loaded successfully. */
function mayNeedStore({ disk, dataDirectory, store }: MigrationOptions): boolean {
  return store.directory.hasStore() || isStoredDirectory(disk, dataDirectory)
}

function writeInSlices({ storage, store }: OpenStore, options: MigrationOptions, done: Done): void {
  const { disk, dataDirectory, snapshotOptions, pauseLoad } = options
  const image = new StoredImage(storage.openView())
  const writer = new SnapshotWriter(disk, versionDirectory(dataDirectory), image, {
    ...snapshotOptions,
    // A fuzzy tree has no valid digest. The zxid section is omitted too, because Apache ZooKeeper would misread it as the digest.
    ...(image.exactZxid > image.zxid && { writesDigest: false, writesLastZxid: false }),
  })
  if (pauseLoad === undefined) return writeSnapshot(writer, done)
  const totalBytes = store.statistics().diskBytes
  const abandon = (): void => {
    writer.abort()
    store.close()
  }
  const resume = (): void =>
    writer.step((error, isFinished) => {
      if (error !== undefined || isFinished) return done(error)
      const progress = { file: 'the store', doneBytes: writer.writtenBytes, totalBytes }
      pauseLoad({ progress, resume, abandon })
    })
  resume()
}
