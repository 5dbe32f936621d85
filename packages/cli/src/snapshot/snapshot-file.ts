/** Reads a snapshot file with any name, so that a renamed backup can be inspected too. */
import { basename } from 'node:path'
import { backupPorts, readSnapshotOrCheckpoint } from '@quorate/data-tools/files/checkpoint-source'
import { showLoad, toolDisk } from '@quorate/data-tools/files/tool-disk'
import { loadAtOnce } from '@quorate/log/recovery/sliced-load'
import { snapshotCopyAt } from '@quorate/log/snapshot/snapshot-copy'
import type { SnapshotSections } from '@quorate/log/snapshot/snapshot-reader'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import { startProgress } from '../terminal/progress.ts'

/**
 * Streams the file into the loader, with a progress line on a terminal.
 * @param options printsMeanwhile: the loader writes to standard output, which a progress line on the same terminal would garble
 * @throws LogError when the file is damaged, and whatever the loader throws as its cause
 */
export function readSnapshotFile(
  path: string,
  loader: TreeLoader,
  options: { readonly printsMeanwhile?: boolean } = {},
): SnapshotSections {
  const name = basename(path)
  const snapshot = snapshotCopyAt(toolDisk, path)
  const load = readSnapshotOrCheckpoint({ ...backupPorts, snapshot, loader })
  if (options.printsMeanwhile === true && process.stdout.isTTY) return loadAtOnce(load)
  const progress = startProgress(`Reading ${name}`)
  try {
    return loadAtOnce(load, (now) => showLoad(progress, now))
  } finally {
    progress.end()
  }
}
