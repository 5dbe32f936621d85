import { spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { ByteSpan } from '../outcomes/outcome-rings.ts'
import type { WriteRequest } from './write-request.ts'

/** A path as a span of bytes. */
export type PathSpan = ByteSpan

/** Builds the path of a create, with the sequence suffix if it is sequential. The result is valid until the next call. */
export class SequentialPath {
  #bytes = new Uint8Array(256)

  /** @param cversion the parent's stored counter of creates */
  of(request: WriteRequest, cversion: number): PathSpan {
    const { bytes, pathStart, pathEnd } = request
    if (!request.isSequential) return { bytes, start: pathStart, end: pathEnd }
    const suffix = sequenceSuffix(cversion)
    const length = pathEnd - pathStart + suffix.length
    if (length > this.#bytes.length) this.#bytes = new Uint8Array(2 * length)
    this.#bytes.set(bytes.subarray(pathStart, pathEnd))
    for (let i = 0; i < suffix.length; i++)
      this.#bytes[pathEnd - pathStart + i] = suffix.charCodeAt(i)
    return { bytes: this.#bytes, start: 0, end: length }
  }
}

/** At least ten characters, padded with zeros after the sign, like Java's "%010d". */
export function sequenceSuffix(cversion: number): string {
  const digits = String(Math.abs(cversion))
  return cversion < 0 ? `-${digits.padStart(9, '0')}` : digits.padStart(10, '0')
}

const markerPrefix = '.quorate-sequence-'
const markerPrefixBytes = utf8Encode(markerPrefix)
const digitCount = 10
export const sequenceMax = 0x7fff_ffff

/** The name of the child whose creation raises its parent's counter, so that `next` is the next sequence number (ADR 52). */
export function sequenceMarker(next: number): string {
  return markerPrefix + sequenceSuffix(next)
}

/** The number in the name `bytes[start, end)` if that is a {@link sequenceMarker}, and otherwise 0. */
export function markedSequence(bytes: Uint8Array, start: number, end: number): number {
  if (!spanEquals(markerPrefixBytes, bytes, start, end - digitCount)) return 0
  const digits = utf8Decode(bytes.subarray(end - digitCount, end))
  return /^\d+$/.test(digits) && Number(digits) <= sequenceMax ? Number(digits) : 0
}
