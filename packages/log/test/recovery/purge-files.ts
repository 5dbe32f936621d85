import type { DataFile } from '../../src/disk/data-directories.ts'
import { findPurgeable, type PurgeOptions } from '../../src/recovery/purge.ts'

/** Removes the files that can be purged, and returns them. */
export function purge(options: PurgeOptions): readonly DataFile[] {
  const files = findPurgeable(options)
  for (const file of files) options.disk.remove(file.path)
  return files
}
