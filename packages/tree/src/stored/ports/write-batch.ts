/**
 * Changes to a key-value store that take effect together. If a key appears twice, the later change wins.
 *
 * The changes are packed into a few chunks. A batch outlives several garbage collections, which would otherwise copy two arrays for each.
 *
 *     int keyLength · int valueLength (−1 for a deletion) · key · value
 */
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'

const headLength = 8
const chunkBytesMax = 262_144

export class WriteBatch {
  /** The size of all keys and values. */
  bytes = 0
  #count = 0
  /** Each is cut to its used length. */
  readonly #fullChunks: Uint8Array[] = []
  #chunk: Uint8Array = new Uint8Array(0)
  #usedBytes = 0
  #spareChunks: Uint8Array[] = []
  #unpacked:
    | { readonly keys: Uint8Array[]; readonly values: (Uint8Array | undefined)[] }
    | undefined

  /** The number of changes. */
  get count(): number {
    return this.#count
  }

  /** Copies, which the caller may keep. {@link changes} is cheaper. */
  get keys(): Uint8Array[] {
    return this.#unpack().keys
  }

  /** One for each key; undefined deletes the key. */
  get values(): (Uint8Array | undefined)[] {
    return this.#unpack().values
  }

  /** Copies both arrays. */
  put(key: Uint8Array, value: Uint8Array): void {
    const at = this.#append(key, value.length)
    this.#chunk.set(value, at)
  }

  /** Like {@link put}, for a value of zeros. The caller fills it in before the batch is read. */
  reserve(key: Uint8Array, valueLength: number): Uint8Array {
    const at = this.#append(key, valueLength)
    return this.#chunk.subarray(at, at + valueLength)
  }

  delete(key: Uint8Array): void {
    this.#append(key, -1)
  }

  /**
   * Lets later changes overwrite the memory of a batch that nobody will read again. Otherwise only a full garbage collection would free
   * that memory, and a stream of batches would cause several each second.
   */
  reuse(finished: WriteBatch): void {
    this.#spareChunks = [...finished.#fullChunks, finished.#chunk]
      .map(({ buffer }) => new Uint8Array(buffer))
      .filter(({ length }) => length === chunkBytesMax)
  }

  /** In order, as views of the batch. An undefined value deletes its key. */
  *changes(): Generator<{ readonly key: Uint8Array; readonly value: Uint8Array | undefined }> {
    for (const chunk of [...this.#fullChunks, this.#chunk.subarray(0, this.#usedBytes)])
      for (let at = 0; at < chunk.length;) {
        const keyEnd = at + headLength + readInt32(chunk, at)
        const valueLength = readInt32(chunk, at + 4)
        const key = chunk.subarray(at + headLength, keyEnd)
        at = keyEnd + Math.max(0, valueLength)
        yield { key, value: valueLength < 0 ? undefined : chunk.subarray(keyEnd, at) }
      }
  }

  /** @returns the position of the value in the current chunk */
  #append(key: Uint8Array, valueLength: number): number {
    const length = key.length + Math.max(0, valueLength)
    if (this.#usedBytes + headLength + length > this.#chunk.length) {
      this.#fullChunks.push(this.#chunk.subarray(0, this.#usedBytes))
      const chunkBytes = Math.min(2 * this.#chunk.length, chunkBytesMax)
      const spare = headLength + length <= chunkBytesMax ? this.#spareChunks.pop() : undefined
      this.#chunk = spare?.fill(0) ?? new Uint8Array(Math.max(chunkBytes, headLength + length))
      this.#usedBytes = 0
    }
    const at = this.#usedBytes
    writeInt32(this.#chunk, at, key.length)
    writeInt32(this.#chunk, at + 4, valueLength)
    this.#chunk.set(key, at + headLength)
    this.#usedBytes += headLength + length
    this.bytes += length
    this.#count++
    this.#unpacked = undefined
    return at + headLength + key.length
  }

  #unpack(): Pick<WriteBatch, 'keys' | 'values'> {
    if (this.#unpacked !== undefined) return this.#unpacked
    const changes = [...this.changes()]
    return (this.#unpacked = {
      keys: changes.map(({ key }) => key.slice()),
      values: changes.map(({ value }) => value?.slice()),
    })
  }
}
