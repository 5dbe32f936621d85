/** In a directory of the `rocksdb` mode, each `snapshot.ZXID` file only marks a checkpoint. The tools read that checkpoint instead. */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { BackupSource } from '@quorate/log/backup/read-backup'
import type { SnapshotFile } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { markerFormat, storedDataFormat } from '@quorate/log/recovery/checkpoint-marker'
import type { SlicedLoad } from '@quorate/log/recovery/sliced-load'
import {
  readSnapshotInSlices,
  type ReadSnapshotOptions,
  type SnapshotSections,
} from '@quorate/log/snapshot/snapshot-reader'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { nativeDecompressor } from '@quorate/server/platform/native-gzip'
import { RocksDirectory } from '@quorate/server/storage/rocksdb/rocks-directory'
import { storeDirectoryOf } from '@quorate/server/storage/rocksdb/store-files'
import { readTreeRecord } from '@quorate/tree/stored/format/tree-record'
import type { KeyValueView } from '@quorate/tree/stored/ports/key-value-store'
import { readStoredTree } from '@quorate/tree/stored/read-stored-tree'
import { toolDisk } from './tool-disk.ts'

/** A scan needs no large cache. */
const budgetBytes = 32 * 1_048_576

/** The checkpoints that a server keeps. */
const keptCheckpointCount = 2

/** The marker has outlived its checkpoint, which the server has replaced with newer ones. That is not damage. */
export class SupersededCheckpoint extends Error {}

export function readOnlyStores(dataDir: string): RocksDirectory {
  return new RocksDirectory({ dataDir, budgetBytes, isReadOnly: true })
}

/** Opens the checkpoint that a file marks, and changes nothing. Undefined if the file is not a marker. */
export function openMarkedCheckpoint(disk: Disk, marker: SnapshotFile): KeyValueView | undefined {
  const format = markerFormat(disk, marker)
  if (format === undefined) return undefined
  if (format > storedDataFormat)
    throw new Error(
      `it has data format ${format}, but this release reads only formats up to ${storedDataFormat}. Use the newer release of Quorate that wrote it`,
    )
  // The RocksDB store is beside `version-2`, except in a history that was moved aside, where it is beside the snapshot files.
  const folder = dirname(resolve(marker.path))
  const dataDir = existsSync(storeDirectoryOf(folder)) ? folder : dirname(folder)
  const directory = readOnlyStores(dataDir)
  const checkpoints = directory.listCheckpoints()
  if (checkpoints.length >= keptCheckpointCount && checkpoints.every((zxid) => zxid > marker.zxid))
    throw new SupersededCheckpoint(
      'it holds no data and only marks a RocksDB checkpoint, which newer ones have replaced. Use one of the two newest snapshot files',
    )
  if (!checkpoints.includes(marker.zxid))
    throw new Error(
      `it holds no data and only marks a RocksDB checkpoint, which is not in ${storeDirectoryOf(dataDir)}. To get a snapshot that stands alone, use "quorate backup"`,
    )
  return directory.openCheckpoint(marker.zxid)
}

/** A pinned disk keeps its checkpoints open. */
type CheckpointDisk = Disk & { readonly checkpointByPath?: ReadonlyMap<string, KeyValueView> }

/** Like `readSnapshotInSlices`, but a marker stands for its checkpoint. The progress of a checkpoint is estimated from its nodes. */
export function* readSnapshotOrCheckpoint(
  options: ReadSnapshotOptions & { readonly disk: CheckpointDisk },
): SlicedLoad<SnapshotSections> {
  const { disk, snapshot, loader } = options
  const pinned = disk.checkpointByPath?.get(resolve(snapshot.path))
  const view = pinned ?? openMarkedCheckpoint(disk, snapshot)
  if (view === undefined) return yield* readSnapshotInSlices(options)
  try {
    const { zxid, exactZxid, digest, contentBytes } = readTreeRecord(view)
    if (zxid !== snapshot.zxid) throw new Error(`its checkpoint is at zxid 0x${formatZxid(zxid)}`)
    for (const { doneNodes, totalNodes } of readStoredTree(view, loader)) {
      const doneBytes = Math.floor((contentBytes * doneNodes) / totalNodes)
      yield { file: snapshot.path, doneBytes, totalBytes: contentBytes }
    }
    // A checkpoint that was made from a fuzzy snapshot is consistent only at a later zxid, whose digest it does not know.
    if (exactZxid > zxid)
      return { digest: undefined, lastZxid: exactZxid === Infinity ? zxid : exactZxid }
    return { digest: zxid === 0 ? undefined : { zxid, halves: digest }, lastZxid: zxid }
  } finally {
    if (view !== pinned) view.close()
  }
}

export const backupPorts: Omit<BackupSource, 'path'> = {
  disk: toolDisk,
  decompressor: nativeDecompressor,
  read: readSnapshotOrCheckpoint,
}
