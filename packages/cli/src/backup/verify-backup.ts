/** Verifies a backup file, with a progress line on a terminal. */
import { backupPorts } from '@quorate/data-tools/files/checkpoint-source'
import { showLoad } from '@quorate/data-tools/files/tool-disk'
import { type BackupSummary, readBackup } from '@quorate/log/backup/read-backup'
import { loadAtOnce } from '@quorate/log/recovery/sliced-load'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { memoryBudgetOf, structureBytesOf } from '@quorate/server/memory/memory-budget'
import { freeMemoryBytes } from '@quorate/server/memory/memory-limit'
import { SnapshotCheck } from '@quorate/tree/snapshot/snapshot-check'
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
  const check = new SnapshotCheck(structureBytes)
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
