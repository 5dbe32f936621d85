/**
 * Data format 2 keeps the tree in a key-value store. Each checkpoint of that store has a marker under the name of a snapshot:
 *
 *     int magic "QSto" · int format (2) · long zxid · int 1 · "/"
 *
 * A marker ends like a snapshot, so purging and truncation treat it as one. It does not start like one, so Apache ZooKeeper and
 * earlier versions of Quorate refuse the directory instead of starting with an empty tree.
 */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  listSnapshots,
  type SnapshotFile,
  snapshotName,
  versionDirectory,
} from '../disk/data-directories.ts'
import type { Disk, Done } from '../disk/disk.ts'
import { readHead } from '../disk/read-file.ts'
import { writeFileAtomically } from '../disk/epoch-files.ts'

/** "QSto" */
const markerMagic = 0x5153746f
export const storedDataFormat = 2

/** The data format that a marker names. Undefined if the file is not a marker, or cannot be read. */
export function markerFormat(disk: Disk, snapshot: SnapshotFile): number | undefined {
  if (snapshot.compression !== 'none') return undefined
  const head = new Uint8Array(8)
  try {
    head.set(readHead(disk, snapshot.path, head.length))
  } catch {
    // Recovery reports the error when it tries to load the file as a snapshot.
    return undefined
  }
  return readInt32(head, 0) === markerMagic ? readInt32(head, 4) : undefined
}

/** The markers of a version-2 folder, newest first. */
export function listMarkers(disk: Disk, directory: string): readonly SnapshotFile[] {
  return listSnapshots(disk, directory).filter((file) => markerFormat(disk, file) !== undefined)
}

/** Whether a start from this dataDir may need its store. */
export function isStoredDirectory(disk: Disk, dataDirectory: string): boolean {
  return listMarkers(disk, versionDirectory(dataDirectory)).length > 0
}

/**
 * Atomically replaces an uncompressed snapshot with the same zxid.
 * @param directory the version-2 folder of dataDir
 * @param name default: that of the snapshot
 */
export function writeMarker(
  disk: Disk,
  directory: string,
  zxid: Zxid,
  done: Done,
  name: string = snapshotName(zxid),
): void {
  writeFileAtomically(disk, `${directory}/${name}`, markerBytes(zxid), done)
}

export function markerBytes(zxid: Zxid): Uint8Array {
  const writer = new JuteWriter(32)
  writer.writeInt(markerMagic)
  writer.writeInt(storedDataFormat)
  writer.writeLong(zxid)
  writer.writeString('/')
  return writer.bytes.slice(0, writer.position)
}
