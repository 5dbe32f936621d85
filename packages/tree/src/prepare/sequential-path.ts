import { spanEquals } from '@quorate/protocol/jute/bytes'
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { ByteSpan } from '../outcomes/outcome-rings.ts'
import type { WriteRequest } from './write-request.ts'

/** A path as a span of bytes. */
export type PathSpan = ByteSpan

/** The digits of a sequence number. */
const digitCount = 10
/** A negative number with ten digits also has a sign. */
const suffixLengthMax = 11
/** '0' and '-' in ASCII. */
const zero = 0x30
const minus = 0x2d

/** Builds the path of a create, with the sequence suffix if it is sequential. The result is valid until the next call. */
export class SequentialPath {
  #bytes = new Uint8Array(256)

  /** @param cversion the parent's stored counter of creates */
  of(request: WriteRequest, cversion: number): PathSpan {
    const { bytes, pathStart, pathEnd } = request
    if (!request.isSequential) return { bytes, start: pathStart, end: pathEnd }
    const prefixLength = pathEnd - pathStart
    if (prefixLength + suffixLengthMax > this.#bytes.length)
      this.#bytes = new Uint8Array(2 * prefixLength + suffixLengthMax)
    copyBytes(bytes, pathStart, pathEnd, this.#bytes, 0)
    return { bytes: this.#bytes, start: 0, end: writeSuffix(cversion, this.#bytes, prefixLength) }
  }
}

/** At least ten characters, padded with zeros after the sign, like Java's "%010d". @returns where they end */
function writeSuffix(cversion: number, bytes: Uint8Array, start: number): number {
  const end = start + (cversion <= -1_000_000_000 ? suffixLengthMax : digitCount)
  let rest = Math.abs(cversion)
  for (let at = end - 1; at >= start; at--) {
    const tens = (rest / 10) | 0
    bytes[at] = zero + rest - 10 * tens
    rest = tens
  }
  if (cversion < 0) bytes[start] = minus
  return end
}

const markerPrefix = '.quorate-sequence-'
const markerPrefixBytes = utf8Encode(markerPrefix)
export const sequenceMax = 0x7fff_ffff

/** The name of the child whose creation raises its parent's counter, so that `next` is the next sequence number (ADR 52). */
export function sequenceMarker(next: number): string {
  return markerPrefix + String(next).padStart(digitCount, '0')
}

/** The number in the name `bytes[start, end)` if that is a {@link sequenceMarker}, and otherwise 0. */
export function markedSequence(bytes: Uint8Array, start: number, end: number): number {
  if (!spanEquals(markerPrefixBytes, bytes, start, end - digitCount)) return 0
  const digits = utf8Decode(bytes.subarray(end - digitCount, end))
  return /^\d+$/.test(digits) && Number(digits) <= sequenceMax ? Number(digits) : 0
}
