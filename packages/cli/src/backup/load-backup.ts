/** Verifies or loads a backup file, with a progress line on a terminal. */
import {
  type BackupSource,
  BackupState,
  type BackupSummary,
  loadAtOnce,
  readBackup,
  type LoadProgress,
  runSettling,
  type ScratchTree,
} from '@quorate/log'
import type { Zxid } from '@quorate/protocol'
import { nativeDecompressor, nativePlatform } from '@quorate/server'
import { SnapshotCheck } from '@quorate/tree'
import { readSnapshotOrCheckpoint } from '../snapshot/checkpoint-source.ts'
import { type ProgressState, startProgress } from '../terminal/progress.ts'
import { toolDisk } from '../offline/tool-disk.ts'

export const backupPorts: Omit<BackupSource, 'path'> = {
  disk: toolDisk,
  platform: nativePlatform,
  decompressor: nativeDecompressor,
  read: readSnapshotOrCheckpoint,
}

/**
 * Needs only bounded memory.
 * @throws BackupError
 */
export function verifyBackup(
  path: string,
  zxid: Zxid | undefined,
): BackupSummary & { readonly nodeCount: number } {
  const check = new SnapshotCheck(nativePlatform)
  const progress = startProgress('Verifying the snapshot')
  try {
    const summary = loadAtOnce(readBackup({ ...backupPorts, path, zxid }, check, check), (now) =>
      progress.update(stateOf(now)),
    )
    return { ...summary, nodeCount: check.nodeCount }
  } finally {
    progress.end()
  }
}

/**
 * @param scratch undefined loads the tree into memory
 * @throws BackupError, or the error of the scratch store
 */
export async function loadBackup(
  path: string,
  scratch: ScratchTree | undefined,
  read: BackupSource['read'] = backupPorts.read,
): Promise<BackupState> {
  const progress = startProgress('Verifying the snapshot')
  try {
    return await runSettling(
      BackupState.load({ ...backupPorts, path, read }, scratch),
      scratch,
      (now) => progress.update(stateOf(now)),
    )
  } finally {
    progress.end()
  }
}

function stateOf({ doneBytes, totalBytes }: LoadProgress): ProgressState {
  return { done: doneBytes, total: totalBytes, unit: 'bytes' }
}
