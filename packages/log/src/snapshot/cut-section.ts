/**
 * The snapshot section in which the backup of a partitioned ensemble records where each group's log continues. The partition package
 * defines its content. It comes after the last section that Apache ZooKeeper reads.
 *
 *     int magic "QCut" · int version 1 · long length of what follows · the content
 */
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { ChunkReader } from '../disk/chunk-reader.ts'

const magic = 0x51437574
const version = 1
const headLength = 16

export function writeCutSection(writer: JuteWriter, content: Uint8Array): void {
  writer.writeInt(magic)
  writer.writeInt(version)
  writer.writeLong(content.length)
  writer.writeBytes(content)
}

/** Whether a section of this version starts at the reader's position. */
export function isCutSection(chunks: ChunkReader): boolean {
  if (!chunks.ensure(headLength)) return false
  const { bytes, position } = chunks
  return readInt32(bytes, position) === magic && readInt32(bytes, position + 4) === version
}

/**
 * Consumes the section, and returns a copy of its content.
 * @param need ensures that the given number of bytes is buffered, or throws
 */
export function readCutSection(chunks: ChunkReader, need: (length: number) => void): Uint8Array {
  const length = readLong(chunks.bytes, chunks.position + 8)
  need(length < 0 ? Infinity : headLength + length)
  chunks.position += headLength + length
  return new Uint8Array(chunks.bytes.subarray(chunks.position - length, chunks.position))
}
