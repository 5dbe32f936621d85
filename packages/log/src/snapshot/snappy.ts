/**
 * Reads snappy, as snappy-java's SnappyOutputStream writes it:
 *
 *     82 'SNAPPY' 00 · int version 1 · int compatible version 1 · { int length · raw block of that length }…
 *
 * A raw block is: varint uncompressed length · { tag · … }…. The two low bits of a tag give its type: 0 is a literal, and 1 to 3 are a copy
 * of earlier output, with an offset of 11 bits, 2 bytes or 4 bytes.
 */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { LogError } from '../log-error.ts'

export const snappyMagic: readonly number[] = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]
const headerLength = 16
/** Far above the 32 KiB that snappy-java puts into one block. */
const blockBytesMax = 64 * 1_048_576

export function isSnappyMagic(bytes: Uint8Array): boolean {
  return snappyMagic.every((byte, i) => bytes[i] === byte)
}

/** Decodes the parts of a stream in turn: the header, and then each block's length and bytes. The caller reads them. */
export class SnappyFraming {
  /** The length of the next part. */
  wantedBytes: number = headerLength
  readonly #file: string
  readonly #blockBytesMax: number
  #part: 'header' | 'length' | 'block' = 'header'
  #offset = 0

  constructor(file: string, bytesMax: number = blockBytesMax) {
    this.#file = file
    this.#blockBytesMax = bytesMax
  }

  /**
   * @param bytes shorter than {@link wantedBytes} only if the file ends
   * @returns the uncompressed bytes, which only a block has, or undefined at the end of the stream
   * @throws LogError SNAPSHOT_COMPRESSION
   */
  take(bytes: Uint8Array): Uint8Array | undefined {
    const part = this.#part
    this.#offset += bytes.length
    if (part === 'length' && bytes.length === 0) return undefined
    if (bytes.length < this.wantedBytes) this.#refuse(`the file ends inside a ${part}`)
    if (part === 'header' && !isSnappyMagic(bytes))
      this.#refuse('the file does not start with the header of a snappy stream')
    this.#part = part === 'length' ? 'block' : 'length'
    this.wantedBytes = part === 'length' ? readInt32(bytes, 0) : 4
    if (this.wantedBytes <= 0 || this.wantedBytes > this.#blockBytesMax)
      this.#refuse(`invalid block length ${this.wantedBytes}; expected 1 to ${this.#blockBytesMax}`)
    if (part !== 'block') return new Uint8Array(0)
    return decompressBlock(bytes) ?? this.#refuse('a block is not valid snappy data')
  }

  #refuse(message: string): never {
    throw new LogError('SNAPSHOT_COMPRESSION', message, { file: this.#file, offset: this.#offset })
  }
}

/**
 * The bytes of a raw block, or undefined when it is damaged. `snappyjs` is not used for this, because it reads the length of a literal
 * as a signed number, and then loops for ever on some damaged blocks.
 */
function decompressBlock(block: Uint8Array): Uint8Array | undefined {
  const length = readVarint(block)
  if (length === undefined || length.value > blockBytesMax) return undefined
  const output = new Uint8Array(length.value)
  let at = length.end
  let written = 0
  while (at < block.length) {
    const element = readElement(block, at)
    const end = written + element.length
    if (element.next > block.length || end > output.length) return undefined
    if (element.offset === 0) {
      output.set(block.subarray(element.next - element.length, element.next), written)
    } else {
      if (element.offset > written) return undefined
      // Copy byte by byte, because the source range may overlap the bytes being written.
      for (let i = written; i < end; i++) output[i] = output[i - element.offset]!
    }
    written = end
    at = element.next
  }
  return written === output.length ? output : undefined
}

interface Element {
  readonly length: number
  /** How far back a copy starts; 0 for a literal, whose bytes end at `next`. */
  readonly offset: number
  readonly next: number
}

/** Does not check bounds. A truncated element has `next` beyond the end of the block, which the caller checks. */
function readElement(block: Uint8Array, at: number): Element {
  const tag = block[at]!
  const upper = tag >>> 2
  switch (tag & 3) {
    case 0: {
      const sizeBytes = upper < 60 ? 0 : upper - 59
      const length = (sizeBytes === 0 ? upper : littleEndian(block, at + 1, sizeBytes)) + 1
      return { length, offset: 0, next: at + 1 + sizeBytes + length }
    }
    case 1: {
      const offset = ((tag >>> 5) << 8) | (block[at + 1] ?? 0)
      return { length: 4 + (upper & 7), offset: offset || Infinity, next: at + 2 }
    }
    default: {
      const offsetBytes = (tag & 3) === 2 ? 2 : 4
      const offset = littleEndian(block, at + 1, offsetBytes)
      return { length: upper + 1, offset: offset || Infinity, next: at + 1 + offsetBytes }
    }
  }
}

function littleEndian(bytes: Uint8Array, at: number, count: number): number {
  let value = 0
  for (let i = 0; i < count; i++) value += (bytes[at + i] ?? 0) * 2 ** (8 * i)
  return value
}

function readVarint(
  bytes: Uint8Array,
): { readonly value: number; readonly end: number } | undefined {
  let value = 0
  for (let i = 0; i < 5 && i < bytes.length; i++) {
    value += (bytes[i]! & 0x7f) * 2 ** (7 * i)
    if (bytes[i]! < 0x80) return { value, end: i + 1 }
  }
  return undefined
}
