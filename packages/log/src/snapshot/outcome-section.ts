/**
 * The snapshot section that holds the outcomes of each session's latest writes. Apache ZooKeeper's format has no such section, so it comes
 * after the last section that Apache ZooKeeper reads.
 *
 *     int magic "QOut" · int version 1 · long length of what follows
 *     long floor · long clock in ms · long stamp in ms              (entries are complete only after the zxid `floor`; see OutcomeBounds)
 *     the entries                                                   (see OutcomeImage)
 */
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { outcomeHeadBytes } from '@quorate/tree/outcomes/outcome-rings'
import { decodeOutcome, type KeptOutcome } from '@quorate/tree/outcomes/outcome-table'
import type { OutcomeBounds, OutcomeImage } from '@quorate/tree/outcomes/outcome-walk'
import type { ChunkReader } from '../disk/chunk-reader.ts'

const magic = 0x514f7574
const version = 1
export const outcomeHeadLength = 16
const boundsLength = 24

/** Writes the section in slices. */
export class OutcomeSection {
  readonly #image: OutcomeImage
  #hasBegun = false

  constructor(image: OutcomeImage) {
    this.#image = image
  }

  /** Appends the next part, of roughly `lengthTarget` bytes. Returns whether there is more. */
  writeNext(writer: JuteWriter, lengthTarget: number): boolean {
    if (!this.#hasBegun) this.#writeHead(writer)
    return this.#image.writeNext(writer, lengthTarget)
  }

  #writeHead(writer: JuteWriter): void {
    this.#hasBegun = true
    const { floor, clockMs, stampMs, count, bodyBytes } = this.#image
    writer.writeInt(magic)
    writer.writeInt(version)
    writer.writeLong(boundsLength + count * outcomeHeadBytes + bodyBytes)
    writer.writeLong(floor)
    writer.writeLong(clockMs)
    writer.writeLong(stampMs)
  }
}

/** Whether a section of this version starts at the reader's position. */
export function isOutcomeSection(chunks: ChunkReader): boolean {
  if (!chunks.ensure(outcomeHeadLength + boundsLength)) return false
  const { bytes, position } = chunks
  return readInt32(bytes, position) === magic && readInt32(bytes, position + 4) === version
}

/** The length of the data after the section header at `at`, or undefined if there is no such header. */
export function outcomeLengthAt(bytes: Uint8Array, at: number): number | undefined {
  return readInt32(bytes, at) === magic ? readLong(bytes, at + 8) : undefined
}

/** Reads and consumes the section's header and bounds. Returns the bounds and the length of the entries. */
export function readOutcomeHead(chunks: ChunkReader): {
  readonly bounds: OutcomeBounds
  readonly entriesLength: number
} {
  const { bytes, position } = chunks
  const at = position + outcomeHeadLength
  chunks.position = at + boundsLength
  return {
    entriesLength: readLong(bytes, position + 8) - boundsLength,
    bounds: {
      floor: readLong(bytes, at),
      clockMs: readLong(bytes, at + 8),
      stampMs: readLong(bytes, at + 16),
    },
  }
}

/**
 * Lazily reads `length` bytes of entries.
 * @param need ensures that the given number of bytes is buffered, or throws
 */
export function* readOutcomes(
  chunks: ChunkReader,
  length: number,
  need: (length: number) => void,
): IterableIterator<KeptOutcome> {
  const end = chunks.offset + length
  while (chunks.offset < end) {
    need(outcomeHeadBytes)
    const bodyLength = readInt32(chunks.bytes, chunks.position + outcomeHeadBytes - 4)
    const kept = Math.max(0, bodyLength)
    if (chunks.offset + outcomeHeadBytes + kept > end) need(Infinity)
    need(outcomeHeadBytes + kept)
    const { bytes, position: at } = chunks
    chunks.position += outcomeHeadBytes + kept
    yield decodeOutcome(bytes, at)
  }
}
