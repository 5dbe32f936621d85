/** Frees disk space while the replicas of a server are not running. */
import type { ServerConfig } from '@quorate/config'
import type { LogCode } from '@quorate/consensus'
import { type Disk, fileSize, versionDirectory } from '@quorate/log'
import { isStoreCheckRequested, readRepairNote } from '@quorate/log/internal'
import { journalDirectory } from '@quorate/replica/internal'
import type { LogSink } from '../../logging/server-log.ts'
import { StoreFiles } from '../rocksdb/store-files.ts'
import { isStoredMode } from '../tree-stores.ts'
import { listFiles } from './file-survey.ts'
import { Purger } from './purger.ts'
import { mayPurgeEarly, RetentionSteps } from './retention-steps.ts'

/**
 * Removes old files of each replica until there is enough space. Two snapshots stay, because only a running replica knows whether the
 * newest can be loaded. A store and one checkpoint count as two.
 */
export async function purgeStopped(
  disk: Disk,
  replicas: readonly ServerConfig[],
  { log, isDone }: { readonly log: LogSink<LogCode>; readonly isDone: () => Promise<boolean> },
): Promise<void> {
  for (const config of replicas.filter(mayPurgeEarly)) {
    const { dataDir: dataDirectory } = config
    if (readRepairNote(disk, versionDirectory(dataDirectory)) !== undefined) continue
    if (isStoreCheckRequested({ disk, dataDirectory })) continue
    const purger = new Purger(disk, config, log)
    const steps = new RetentionSteps({ config, log, purger, revision: () => 0 })
    const store = new StoreFiles(dataDirectory)
    store.emptyTrash()
    for (let isRemoved = true; isRemoved && !(await isDone());) {
      const { snapshots, unfinished, exports, setAside } = listFiles(disk, config)
      const oldStores = (await store.findSetAside()).map((path) => ({ path }))
      isRemoved =
        (await steps.dropLeftover(unfinished[0])) ||
        (await steps.purgeExpired(snapshots)) ||
        (await steps.dropOldest(snapshots, 2)) ||
        (await steps.dropLeftover([...exports, ...setAside, ...oldStores][0])) ||
        (isStoredMode(config) && (await steps.dropOldest(snapshots, 1)))
    }
  }
}

/**
 * Removes the journals of replicas that are not running, unless together they are smaller than `bytesMin`. Disk errors are ignored.
 * Other files in their directories stay.
 * @returns the bytes that were freed
 */
export function removeJournals(disk: Disk, dataDirs: readonly string[], bytesMin = 0): number {
  let removedBytes = 0
  try {
    const files = dataDirs
      .map(journalDirectory)
      .flatMap((directory) => disk.list(directory).map((name) => `${directory}/${name}`))
      .filter((path) => /\/(segment|values)\.[0-9a-f]+(\.tmp)?$/.test(path))
      .map((path) => ({ path, bytes: fileSize(disk, path) }))
    if (files.reduce((sum, { bytes }) => sum + bytes, 0) < bytesMin) return 0
    for (const { path, bytes } of files) {
      disk.remove(path)
      removedBytes += bytes
    }
  } catch {
    // A journal with some of its files is still valid.
  }
  return removedBytes
}
