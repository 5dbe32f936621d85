/**
 * Finds the places of values by path and version. It is a hash table whose chains are in a nameless temporary file, so its memory is fixed.
 *
 *     entry   double previous · double hash · the numbers of a `Place` · [the copy of a span]
 */
import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs'
import { crc32 } from 'node:zlib'

const fields = ['source', 'offset', 'length', 'crc', 'version', 'mzxid', 'mtime'] as const

/** Where a span of path and value is. A negative offset is that of a copy in the index. */
export type Place = Readonly<Record<(typeof fields)[number], number>>

export interface IndexOptions {
  readonly directory: string
  readonly bytesMax: number
}

const entryLength = 8 * (2 + fields.length)
const bucketCount = 2 ** 18
const bufferBytes = 262_144

export class ValueIndex {
  readonly #bytesMax: number
  readonly #file: number
  /** The end of each chain's last entry, or 0. */
  readonly #heads = new Float64Array(bucketCount)
  readonly #buffer = Buffer.allocUnsafe(bufferBytes)
  #bufferedBytes = 0
  #writtenBytes = 0

  constructor({ directory, bytesMax }: IndexOptions) {
    const path = `${directory}/undo.${randomUUID()}.tmp`
    this.#bytesMax = bytesMax
    this.#file = openSync(path, 'wx+', 0o600)
    unlinkSync(path)
  }

  /** @param copy the span, if its source cannot be read at an offset */
  add(path: Uint8Array, place: Place, copy?: Uint8Array): void {
    const hash = crc32(path, place.version >>> 0)
    const end = this.#writtenBytes + this.#bufferedBytes + entryLength
    if (end > this.#bytesMax) throw new Error('dataDir has too little free space to index it')
    const stored = copy === undefined ? place : { ...place, offset: -end }
    const entry = Float64Array.of(
      this.#heads[hash % bucketCount]!,
      hash,
      ...fields.map((name) => stored[name]),
    )
    this.#append(new Uint8Array(entry.buffer))
    if (copy !== undefined) this.#append(copy)
    this.#heads[hash % bucketCount] = end
  }

  /** The places that may have this path and version. */
  *places(path: Uint8Array, version: number): Generator<Place> {
    const hash = crc32(path, version >>> 0)
    const entry = new Float64Array(entryLength / 8)
    this.#flush()
    for (let end = this.#heads[hash % bucketCount]!; end > 0; end = entry[0]!) {
      readSync(this.#file, entry, 0, entryLength, end - entryLength)
      if (entry[1] === hash)
        yield Object.fromEntries(fields.map((name, at) => [name, entry[2 + at]])) as Place
    }
  }

  readCopy({ offset }: Place, span: Uint8Array): void {
    readSync(this.#file, span, 0, span.length, -offset)
  }

  close(): void {
    closeSync(this.#file)
  }

  #append(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const part = bytes.subarray(at, at + bufferBytes - this.#bufferedBytes)
      this.#buffer.set(part, this.#bufferedBytes)
      this.#bufferedBytes += part.length
      at += part.length
      if (this.#bufferedBytes === bufferBytes) this.#flush()
    }
  }

  #flush(): void {
    for (let at = 0; at < this.#bufferedBytes;)
      at += writeSync(
        this.#file,
        this.#buffer,
        at,
        this.#bufferedBytes - at,
        this.#writtenBytes + at,
      )
    this.#writtenBytes += this.#bufferedBytes
    this.#bufferedBytes = 0
  }
}
