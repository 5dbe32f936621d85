/**
 * Splits the stream of a quorum port into packets, however it is chunked.
 *
 * 1. A packet that lies entirely within one chunk is delivered without copying. One that spans chunks is buffered first.
 * 2. No byte past the end of the current packet is ever buffered. So when `take` returns false, the splitter is empty, and all bytes from
 *    the offset that `push` returns belong to the caller. This is needed because a SNAP packet is followed by a raw stream whose end only
 *    its reader knows. The caller resumes by pushing the bytes after that stream.
 * 3. The buffer grows with the bytes received, not with the declared length, and that length is limited.
 *
 * After an error the stream cannot continue, and the caller must close the connection.
 */
import { type Id, idRecord } from '../client/acl.ts'
import { readInt32, spanEquals } from '../jute/bytes.ts'
import { GatherBuffer } from '../jute/gather-buffer.ts'
import { JuteError } from '../jute/jute-error.ts'
import { JuteReader } from '../jute/jute-reader.ts'
import type { Zxid } from '../txn/zxid.ts'
import { packetHeaderLength, packetTrailerLength } from './quorum-packet.ts'

const packetLengthMin = packetHeaderLength + packetTrailerLength
/** Longest scheme or id of an identity, in bytes. */
const identityLengthMax = 65_536

export interface QuorumPacketLimits {
  /** Longest data of a packet in bytes; default 64 MiB. */
  readonly dataLengthMax?: number
  /** Most identities in one packet; default 1024. */
  readonly authinfoCountMax?: number
}

/**
 * Receives a packet whose data is `bytes[dataStart, dataEnd)`; `dataStart` is −1 for null data. The bytes are valid only during the call.
 * @returns false to stop splitting, because the bytes that come next are not packets
 */
export type TakeQuorumPacket = (
  type: number,
  zxid: Zxid,
  bytes: Uint8Array,
  dataStart: number,
  dataEnd: number,
  authinfo: readonly Id[] | null,
) => boolean

export class QuorumPacketSplitter {
  #dataLengthMax = 0
  #authinfoCountMax = 0
  readonly #reader: JuteReader
  readonly #gathered = new GatherBuffer()
  #lastAuthinfo: readonly Id[] = []
  #lastAuthinfoBytes = new Uint8Array(0)

  constructor(options: QuorumPacketLimits = {}) {
    this.limit(options)
    // The reader needs no limit, because every length is checked before it gets there.
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, {
      lengthMax: 0x7fff_ffff,
    })
  }

  /** Sets both limits for all packets after the one that is being delivered. */
  limit({ dataLengthMax = 64 * 1_048_576, authinfoCountMax = 1024 }: QuorumPacketLimits): void {
    this.#dataLengthMax = dataLengthMax
    this.#authinfoCountMax = authinfoCountMax
  }

  /** The number of buffered bytes of an incomplete packet. 0 after `take` has returned false. */
  get gatheredLength(): number {
    return this.#gathered.length
  }

  /**
   * Consumes `bytes[start, end)` and calls `take` for each packet that they complete.
   * @returns the offset just after the last byte consumed: `end`, or the end of the packet for which `take` returned false
   * @throws JuteError with the code JUTE_LENGTH for a length or count that is negative or above its limit, JUTE_LONG_RANGE for an
   *   epoch of 2^21 or more, JUTE_NULL for an identity that is null
   */
  push(bytes: Uint8Array, start: number, end: number, take: TakeQuorumPacket): number {
    let at = start
    if (this.#gathered.length > 0) {
      at = this.#gather(bytes, at, end)
      if (at < 0) return end
      const gathered = this.#gathered
      const whole = gathered.bytes
      const length = gathered.length
      gathered.clear()
      if (!this.#emit(whole, 0, length, take)) return at
    }
    while (at < end) {
      const length = this.#lengthNeeded(bytes, at, end - at)
      if (length > end - at) {
        this.#gathered.append(bytes, at, end)
        return end
      }
      const packetAt = at
      at += length
      if (!this.#emit(bytes, packetAt, at, take)) return at
    }
    return end
  }

  /** Completes the buffered packet and returns the offset just after it, or −1 if the chunk ends first. */
  #gather(bytes: Uint8Array, start: number, end: number): number {
    const gathered = this.#gathered
    let at = start
    for (;;) {
      const needed = this.#lengthNeeded(gathered.bytes, 0, gathered.length) - gathered.length
      if (needed <= 0) return at
      const step = Math.min(needed, end - at)
      gathered.append(bytes, at, at + step)
      at += step
      if (step < needed) return -1
    }
  }

  /** A lower bound on the length of the packet at `at`, from its first `length` bytes. Exact once the whole packet is available. */
  #lengthNeeded(bytes: Uint8Array, at: number, length: number): number {
    if (length < packetLengthMin) return packetLengthMin
    const dataLength = readInt32(bytes, at + packetHeaderLength - 4)
    if (dataLength < -1 || dataLength > this.#dataLengthMax) {
      throw refusedLength('the data of a packet', dataLength, this.#dataLengthMax)
    }
    let needed = packetHeaderLength + (dataLength < 0 ? 0 : dataLength) + 4
    if (length < needed) return needed
    const count = readInt32(bytes, at + needed - 4)
    if (count < -1 || count > this.#authinfoCountMax) {
      throw refusedLength('the authinfo of a packet', count, this.#authinfoCountMax)
    }
    for (let field = 0; field < 2 * count; field++) {
      needed += 4
      if (length < needed) return needed
      const fieldLength = readInt32(bytes, at + needed - 4)
      if (fieldLength < -1 || fieldLength > identityLengthMax) {
        throw refusedLength('an identity in a packet', fieldLength, identityLengthMax)
      }
      if (fieldLength > 0) needed += fieldLength
      if (length < needed) return needed
    }
    return needed
  }

  #emit(bytes: Uint8Array, start: number, end: number, take: TakeQuorumPacket): boolean {
    const reader = this.#reader.reset(bytes, start, end)
    const type = reader.readInt()
    const zxid = reader.readLong()
    const dataLength = reader.skipBuffer()
    const dataEnd = reader.position
    const count = reader.readCount()
    const authinfo = count < 0 ? null : this.#readAuthinfo(count)
    return take(type, zxid, bytes, dataLength < 0 ? -1 : dataEnd - dataLength, dataEnd, authinfo)
  }

  /** Consecutive requests often come from the same client or machine, so the last decoded identities are cached. */
  #readAuthinfo(count: number): readonly Id[] {
    if (count === 0) return []
    const reader = this.#reader
    const { bytes, position, end } = reader
    if (!spanEquals(this.#lastAuthinfoBytes, bytes, position, end)) {
      const authinfo: Id[] = []
      for (let i = 0; i < count; i++) authinfo.push(idRecord.decode(reader))
      this.#lastAuthinfo = authinfo
      this.#lastAuthinfoBytes = new Uint8Array(bytes.subarray(position, end))
    }
    return this.#lastAuthinfo
  }
}

function refusedLength(what: string, found: number, max: number): JuteError {
  return new JuteError(
    'JUTE_LENGTH',
    `${what} has the invalid length ${found}; expected −1 (null) or 0 to ${max}`,
  )
}
