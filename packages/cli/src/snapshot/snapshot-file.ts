/** Reads a snapshot file with any name, so that a renamed backup can be inspected too. */
import { basename } from 'node:path'
import { loadAtOnce, snapshotCopyAt, type SnapshotSections } from '@quorate/log'
import { nativeDecompressor, nativePlatform } from '@quorate/server'
import type { TreeLoader } from '@quorate/tree'
import { startProgress } from '../terminal/progress.ts'
import { toolDisk } from '../offline/tool-disk.ts'
import { readSnapshotOrCheckpoint } from './checkpoint-source.ts'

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
  const ports = { disk: toolDisk, platform: nativePlatform, decompressor: nativeDecompressor }
  const load = readSnapshotOrCheckpoint({ ...ports, snapshot, loader })
  if (options.printsMeanwhile === true && process.stdout.isTTY) return loadAtOnce(load)
  const progress = startProgress(`Reading ${name}`)
  try {
    return loadAtOnce(load, ({ doneBytes, totalBytes }) =>
      progress.update({ done: doneBytes, total: totalBytes, unit: 'bytes' }),
    )
  } finally {
    progress.end()
  }
}
