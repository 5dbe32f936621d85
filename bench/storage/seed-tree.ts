/** Writes a large tree directly as a snapshot in Apache's format, which is many times faster than creating it through a server. */
import { randomFillSync } from 'node:crypto'
import { closeSync, fsyncSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { childrenPerParent, leafPath, parentPath } from '../load/zkbench.ts'

const sliceBytes = 4 * 2 ** 20
const snapshotName = 'snapshot.1'
const openAclId = 1
const allPermissions = 31

/** Writes the snapshot into `directory`. Each value starts with its leaf's number, which `zkbench load` checks; the rest is random. */
export function writeSeed(directory: string, nodeCount: number, valueBytes: number): void {
  const file = openSync(join(directory, snapshotName), 'wx')
  const writer = new JuteWriter(2 * sliceBytes)
  let checksum = 1
  const flush = (): void => {
    checksum = adler32(checksum, writer.bytes, 0, writer.position)
    writeFileSync(file, writer.bytes.subarray(0, writer.position))
    writer.clear()
  }
  writeHead(writer)
  const empty = new Uint8Array(0)
  const parentCount = Math.ceil(nodeCount / childrenPerParent)
  writeNode(writer, '', empty, 1)
  writeNode(writer, '/zookeeper', empty, 0)
  writeNode(writer, '/zookeeper/quota', empty, 0)
  writeNode(writer, '/zookeeper/config', empty, 0)
  writeNode(writer, '/zkb', empty, 1)
  writeNode(writer, '/zkb/f', empty, parentCount)
  const values = Buffer.alloc(childrenPerParent * valueBytes)
  for (let first = 0; first < nodeCount; first += childrenPerParent) {
    const count = Math.min(childrenPerParent, nodeCount - first)
    randomFillSync(values)
    writeNode(writer, parentPath(first), empty, count)
    for (let i = 0; i < count; i++) {
      const value = values.subarray(i * valueBytes, (i + 1) * valueBytes)
      value.writeUInt32BE(first + i)
      writeNode(writer, leafPath(first + i), value, 0)
    }
    if (writer.position >= sliceBytes) flush()
  }
  writer.writeString('/')
  flush()
  writer.writeLong(checksum >>> 0)
  writer.writeString('/')
  flush()
  fsyncSync(file)
  closeSync(file)
}

/** The file header, no sessions, and one ACL. */
function writeHead(writer: JuteWriter): void {
  writer.writeInt(Buffer.from('ZKSN').readInt32BE())
  writer.writeInt(2)
  writer.writeLong(-1)
  writer.writeInt(0)
  writer.writeInt(1)
  writer.writeLong(openAclId)
  writer.writeInt(1)
  writer.writeInt(allPermissions)
  writer.writeString('world')
  writer.writeString('anyone')
}

function writeNode(writer: JuteWriter, path: string, data: Uint8Array, childCount: number): void {
  writer.writeString(path)
  writer.writeBuffer(data)
  writer.writeLong(openAclId)
  // czxid, mzxid, ctime and mtime; version, cversion and aversion; ephemeralOwner and pzxid.
  for (let i = 0; i < 4; i++) writer.writeLong(1)
  writer.writeInt(0)
  writer.writeInt(childCount)
  writer.writeInt(0)
  writer.writeLong(0)
  writer.writeLong(1)
}
