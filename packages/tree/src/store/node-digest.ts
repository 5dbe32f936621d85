/**
 * The digest of a tree, version 2 (ZOOKEEPER-3114): the sum modulo 2^64 over its nodes of
 *
 *     CRC-32( path ("/" counts as "") · data · czxid mzxid pzxid ctime mtime · version cversion aversion · ephemeralOwner )
 *
 * with the stored cversion. Nodes below /zookeeper are excluded; /zookeeper itself is included.
 *
 * The CRC over path and data is kept with each node, so a change of the stat alone never reads the data again.
 */
import type { StatPersisted } from '@quorate/protocol/client/stat'
import { highHalf, lowHalf } from '@quorate/protocol/jute/bytes'
import { crc32 } from '@quorate/protocol/platform/crc32'
import { crcAfterInt, crcAfterLong } from '@quorate/protocol/platform/short-crc32'
import type { DigestHalves } from '../snapshot/snapshot-image.ts'

/** The fields of a node that its digest covers. */
export interface DigestedStat extends Omit<StatPersisted, 'ephemeralOwner'> {
  readonly ownerHigh: number
  readonly ownerLow: number
}

export class NodeDigester {
  pathCrc(bytes: Uint8Array, start: number, end: number): number {
    return end - start <= 1 ? 0 : crc32(0, bytes, start, end)
  }

  /** Continues {@link pathCrc} over the data; null data (`end < start`) counts as none. */
  contentCrc(pathCrc: number, bytes: Uint8Array, start: number, end: number): number {
    return end <= start ? pathCrc : crc32(pathCrc, bytes, start, end)
  }

  digest(contentCrc: number, node: DigestedStat): number {
    let crc = crcAfterLong(~contentCrc, highHalf(node.czxid), lowHalf(node.czxid))
    crc = crcAfterLong(crc, highHalf(node.mzxid), lowHalf(node.mzxid))
    crc = crcAfterLong(crc, highHalf(node.pzxid), lowHalf(node.pzxid))
    crc = crcAfterLong(crc, highHalf(node.ctime), lowHalf(node.ctime))
    crc = crcAfterLong(crc, highHalf(node.mtime), lowHalf(node.mtime))
    crc = crcAfterLong(crc, node.version, node.cversion)
    crc = crcAfterLong(crc, node.aversion, node.ownerHigh)
    return ~crcAfterInt(crc, node.ownerLow) >>> 0
  }
}

const systemPrefix = Uint8Array.from('/zookeeper/', (letter) => letter.charCodeAt(0))

/** Whether a path is below /zookeeper, and therefore excluded from the digest. */
export function isBelowSystemRoot(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start < systemPrefix.length) return false
  for (let i = 0; i < systemPrefix.length; i++)
    if (bytes[start + i] !== systemPrefix[i]) return false
  return true
}

/** A sum modulo 2^64 in two halves. */
export class DigestSum implements DigestHalves {
  high = 0
  low = 0

  /** @param digest unsigned, 32 bits */
  add(digest: number): void {
    const low = (this.low >>> 0) + digest
    this.low = low | 0
    if (low > 0xffff_ffff) this.high = (this.high + 1) | 0
  }

  subtract(digest: number): void {
    const low = (this.low >>> 0) - digest
    this.low = low | 0
    if (low < 0) this.high = (this.high - 1) | 0
  }

  set(other: DigestHalves): void {
    this.high = other.high
    this.low = other.low
  }

  equals(other: DigestHalves): boolean {
    return this.high === other.high && this.low === other.low
  }
}

/** Sixteen hex digits at most, as logs show a digest. */
export function formatDigest(digest: DigestHalves): string {
  return ((BigInt(digest.high >>> 0) << 32n) | BigInt(digest.low >>> 0)).toString(16)
}
