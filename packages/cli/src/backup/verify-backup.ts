/** Verifies a backup file, with a progress line on a terminal. */
import { backupPorts, showLoad } from '@quorate/data-tools/files'
import { type BackupSummary, loadAtOnce, readBackup } from '@quorate/log'
import type { Zxid } from '@quorate/protocol'
import { nativePlatform } from '@quorate/server'
import { freeMemoryBytes, memoryBudgetOf, structureBytesOf } from '@quorate/server/internal'
import { SnapshotCheck } from '@quorate/tree'
import { startProgress } from '../terminal/progress.ts'

/**
 * Needs only bounded memory.
 * @throws BackupError
 */
export function verifyBackup(
  path: string,
  zxid: Zxid | undefined,
): BackupSummary & { readonly nodeCount: number } {
  // The command may run in the container of a server whose memory is full.
  const budget = memoryBudgetOf({ juteMaxBuffer: 0 })
  const structureBytes = structureBytesOf(budget, budget.totalBytes - freeMemoryBytes())
  const check = new SnapshotCheck(nativePlatform, structureBytes)
  const progress = startProgress('Verifying the snapshot')
  try {
    const summary = loadAtOnce(readBackup({ ...backupPorts, path, zxid }, check, check), (now) =>
      showLoad(progress, now),
    )
    return { ...summary, nodeCount: check.nodeCount }
  } finally {
    progress.end()
  }
}
