/** A snapshot file under any name, such as a backup. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { nameOf } from '@quorate/protocol/client/path-relations'
import { parseSnapshotName, type SnapshotFile } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { readHead } from '../disk/read-file.ts'

/** Recognises the compression by the file's first bytes. The zxid is 0 if the name has none. */
export function snapshotCopyAt(disk: Disk, path: string): SnapshotFile {
  const bytes = readHead(disk, path, 2)
  const isGzip = bytes[0] === 0x1f && bytes[1] === 0x8b
  const isSnappy = bytes[0] === 0x82 && bytes[1] === 0x53
  const compression = isGzip ? 'gz' : isSnappy ? 'snappy' : 'none'
  return { name: nameOf(path), path, zxid: zxidInName(path) ?? 0, compression }
}

/** The zxid of a file whose name starts with `snapshot.<hex>`. */
export function zxidInName(path: string): Zxid | undefined {
  return parseSnapshotName(nameOf(path).split('.').slice(0, 2).join('.'))?.zxid
}
