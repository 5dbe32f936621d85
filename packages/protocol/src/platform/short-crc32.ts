/** CRC-32 by lookup tables, for a few bytes. Every write needs two, and each takes less time than a call of the vector routine. */

const crcTables: Int32Array = buildCrcTables(8)

/** CRC-32 (IEEE 802.3, reflected), continued from `seed` (0 at the start). */
export function shortCrc32(seed: number, bytes: Uint8Array, start: number, end: number): number {
  let crc = ~seed
  let at = start
  for (const whole = end - 3; at < whole; at += 4)
    crc = crcStep(
      crc ^ (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)),
    )
  for (; at < end; at++) crc = crcTables[(crc ^ bytes[at]!) & 0xff]! ^ (crc >>> 8)
  return ~crc >>> 0
}

/**
 * Continues a CRC-32 over a big-endian long, which need not be in memory.
 * @param register the bitwise complement of the CRC so far, and so is the result
 */
export function crcAfterLong(register: number, high: number, low: number): number {
  return bytesCrc(register, high, 4) ^ bytesCrc(0, low, 0)
}

/** Like {@link crcAfterLong}, for an int. */
export function crcAfterInt(register: number, value: number): number {
  return bytesCrc(register, value, 0)
}

function bytesCrc(register: number, value: number, followingBytes: number): number {
  const tables = crcTables
  const at = followingBytes << 8
  return (
    tables[at + 768 + ((register ^ (value >>> 24)) & 0xff)]! ^
    tables[at + 512 + (((register >>> 8) ^ (value >>> 16)) & 0xff)]! ^
    tables[at + 256 + (((register >>> 16) ^ (value >>> 8)) & 0xff)]! ^
    tables[at + (((register >>> 24) ^ value) & 0xff)]!
  )
}

function crcStep(word: number): number {
  const tables = crcTables
  const first = tables[768 + (word & 0xff)]! ^ tables[512 + ((word >>> 8) & 0xff)]!
  return first ^ tables[256 + ((word >>> 16) & 0xff)]! ^ tables[word >>> 24]!
}

/** Concatenated tables of 256 entries: what a byte adds to the CRC if 0, 1, 2 and so on more bytes follow it. */
export function buildCrcTables(count: number): Int32Array {
  const tables = new Int32Array(count * 256)
  for (let n = 0; n < 256; n++) {
    let c = n
    for (let k = 0; k < 8; k++) c = c & 1 ? 0xedb88320 ^ (c >>> 1) : c >>> 1
    tables[n] = c
  }
  for (let n = 256; n < tables.length; n++) {
    const before = tables[n - 256]!
    tables[n] = tables[before & 0xff]! ^ (before >>> 8)
  }
  return tables
}
