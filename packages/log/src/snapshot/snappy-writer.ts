/** Frames snappy blocks as snappy-java's SnappyOutputStream does, which is what ZooKeeper reads. The format is in snappy.ts. */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Compressor } from './compression.ts'
import { asError } from '../log-error.ts'
import { snappyMagic } from './snappy.ts'

/** The block size of snappy-java. */
const blockBytes = 32_768
const streamVersion = 1
const compatibleVersion = 1

/**
 * A compressor for one snapshot.
 * @param compressBlock returns the raw snappy block for the given bytes
 */
export function snappyStreamCompressor(
  compressBlock: (bytes: Uint8Array) => Uint8Array,
): Compressor {
  const writer = new JuteWriter(blockBytes)
  let hasHeader = false
  return {
    compress(bytes, start, end, _isLast, done) {
      writer.clear()
      if (!hasHeader) {
        for (const byte of snappyMagic) writer.writeByte(byte)
        writer.writeInt(streamVersion)
        writer.writeInt(compatibleVersion)
        hasHeader = true
      }
      try {
        for (let at = start; at < end; at += blockBytes)
          writer.writeBuffer(compressBlock(bytes.subarray(at, Math.min(at + blockBytes, end))))
      } catch (error) {
        return done(asError(error), new Uint8Array(0))
      }
      done(undefined, writer.bytes.subarray(0, writer.position))
    },
  }
}
