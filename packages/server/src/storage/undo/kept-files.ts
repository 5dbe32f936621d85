/**
 * Adds files to `undo-1` that the replica is about to remove by itself (ADR 71).
 *
 * 1. No recovery reads them, and no failure here affects the replica.
 * 2. A log that another member's state has replaced is named `log.FIRST-LAST`, because its later records may be uncommitted.
 *
 * Compatibility: a purge in Apache ZooKeeper frees the space of all its files at once.
 */
import { mkdirSync, renameSync } from 'node:fs'
import { link, mkdir, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { logName } from '@quorate/log/disk/data-directories'
import { folderOf } from '@quorate/log/directory/file-kinds'
import type { ReplicaPlaces } from '@quorate/log/directory/inventory'
import { isForUndo, type UndoSources } from '@quorate/log/directory/undo-files'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { inPoolShare } from '../../disk/pool-shares.ts'
import { copyDatabase, StoreFiles } from '../rocksdb/store-files.ts'
import { dataDirectoryMode, dataFileMode } from '../../disk/file-modes.ts'

/** The store's own removal of a checkpoint is also a blocking rename. */
export function keepCheckpoint({ dataDir }: ReplicaPlaces, path: string): void {
  const directory = folderOf('undoCheckpoint', dataDir)
  try {
    mkdirSync(directory, { mode: dataDirectoryMode, recursive: true })
    renameSync(path, `${directory}/${basename(path)}`)
  } catch {
    // The store removes it.
  }
}

/** Links the replica's files as far as they are committed, and marks the gap after them. */
export async function keepCommitted(
  places: ReplicaPlaces,
  { bases, logs }: UndoSources,
  committedZxid: Zxid,
): Promise<void> {
  const own = [...bases, ...logs].filter((file) => !isForUndo(file))
  const committed = own.filter(({ zxid }) => zxid <= committedZxid)
  const lastLog = committed.findLast(({ kind }) => kind === 'log')
  const store = new StoreFiles(places.dataDir)
  let endZxid = own[0]?.zxid ?? 0
  try {
    for (const { kind, name, path } of committed) {
      const keptName = path === lastLog?.path ? `${name}-${formatZxid(committedZxid)}` : name
      await create(places, keptName, (target) =>
        kind === 'checkpoint'
          ? store.install(target, (to) => copyDatabase(path, to))
          : link(path, target),
      )
    }
    endZxid = Math.max(endZxid, committedZxid)
  } finally {
    const gapName = `${logName(endZxid + 1)}-${formatZxid(endZxid)}`
    await create(places, gapName, (path) => writeFile(path, '', { mode: dataFileMode }))
  }
}

/** An earlier attempt may have linked the file, or a purge may have moved it. */
async function create(
  { dataDir, dataLogDir }: ReplicaPlaces,
  name: string,
  write: (path: string) => Promise<void>,
): Promise<void> {
  const directory = folderOf('undoLog', name.startsWith('log.') ? dataLogDir : dataDir)
  await inPoolShare(async () => {
    await mkdir(directory, { mode: dataDirectoryMode, recursive: true })
    await write(`${directory}/${name}`)
  }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST' && error.code !== 'ENOENT') throw error
  })
}
