/** Verifies a snapshot by its last seal, which covers every byte before it. It builds no tree, and trusts no length in the file. */
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import type { SnapshotFile } from '@quorate/log/disk/data-directories'
import { SnappyFraming } from '@quorate/log/snapshot/snappy'
import { isSeal, sealLength } from '@quorate/log/snapshot/snapshot-format'
import { adler32 } from '@quorate/protocol/platform/adler32'
import type { CheckPacer } from './check-pacer.ts'
import { type Pieces, piecesOf, PieceWindow } from './file-pieces.ts'
import { type Finding, reasonOf } from './finding.ts'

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
      checksum = adler32(checksum, bytes, 0, end)
      tail = bytes.subarray(end)
      if (compression === 'none') continue
      pacer.spent({ cpuMs: piece.length / inflatedBytesPerMs })
      await pacer.beforeRead()
    }
  }
  try {
    if (compression === 'gz') await pipeline(copiesOf(pieces), createGunzip(), sum)
    else await sum(compression === 'snappy' ? snappyBlocksOf(file, pieces) : pieces)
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

async function* snappyBlocksOf(file: string, pieces: Pieces): Pieces {
  const window = new PieceWindow(pieces)
  const framing = new SnappyFraming(file, snappyBlockBytesMax)
  for (;;) {
    await window.fill(framing.wantedBytes)
    const part = window.bytes.subarray(window.position, window.position + framing.wantedBytes)
    window.position += part.length
    const block = framing.take(part)
    if (block === undefined) return
    if (block.length > 0) yield block
  }
}
