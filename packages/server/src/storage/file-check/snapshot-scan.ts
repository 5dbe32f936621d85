/** Verifies a snapshot by its last seal, which covers every byte before it. It builds no tree, and trusts no length in the file. */
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import type { SnapshotFile } from '@quorate/log'
import { decompressBlock, isSeal, isSnappyMagic, sealLength } from '@quorate/log/internal'
import { nativePlatform } from '../../platform/native-platform.ts'
import type { CheckPacer } from './check-pacer.ts'
import { type Pieces, piecesOf, PieceWindow } from './file-pieces.ts'
import { type Finding, reasonOf } from './finding.ts'

const snappyHeaderLength = 16
/** Far above the 32 KiB that writers put into one block. */
const snappyBlockBytesMax = 4 * 1_048_576
/** The speed of decompression on a slow machine. */
const inflatedBytesPerMs = 131_072

export async function scanSnapshot(
  { path: file, compression }: Pick<SnapshotFile, 'path' | 'compression'>,
  pacer: CheckPacer,
): Promise<Finding | undefined> {
  const pieces = piecesOf(file, pacer)
  let checksum = 1
  let tail = Buffer.alloc(0)
  const sum = async (source: AsyncIterable<Uint8Array>): Promise<void> => {
    for await (const piece of source) {
      const bytes = Buffer.concat([tail, piece])
      const end = Math.max(bytes.length - sealLength, 0)
      checksum = nativePlatform.adler32(checksum, bytes, 0, end)
      tail = bytes.subarray(end)
      if (compression === 'none') continue
      pacer.spent({ cpuMs: piece.length / inflatedBytesPerMs })
      await pacer.beforeRead()
    }
  }
  try {
    if (compression === 'gz') await pipeline(copiesOf(pieces), createGunzip(), sum)
    else await sum(compression === 'snappy' ? snappyBlocksOf(pieces) : pieces)
    if (tail.length === sealLength && isSeal(tail, 0, checksum)) return undefined
    return { file, reason: 'the checksum does not match the contents' }
  } catch (error) {
    return { file, reason: reasonOf(error) }
  } finally {
    await pieces.return()
  }
}

async function* copiesOf(pieces: Pieces): Pieces {
  for await (const piece of pieces) yield piece.slice()
}

async function* snappyBlocksOf(pieces: Pieces): Pieces {
  const window = new PieceWindow(pieces)
  if (!(await window.fill(snappyHeaderLength)) || !isSnappyMagic(window.bytes)) throw badSnappy()
  window.position = snappyHeaderLength
  while (await window.fill(4)) {
    const span = 4 + window.bytes.readUInt32BE(window.position)
    if (span > snappyBlockBytesMax || !(await window.fill(span))) throw badSnappy()
    const { bytes, position } = window
    const block = decompressBlock(bytes.subarray(position + 4, position + span))
    if (block === undefined) throw badSnappy()
    window.position += span
    yield block
  }
  if (window.available > 0) throw badSnappy()
}

function badSnappy(): Error {
  return Object.assign(new Error('invalid snappy data'), { code: 'EBADMSG' })
}
