/**
 * Reads blob files into the page cache just ahead of a scan. RocksDB reads each blob by itself and turns the kernel's read-ahead off,
 * which makes a cold scan ten times slower than a copy of the files. The records of a blob file are in key order:
 *
 *     30 bytes · {long keyLength · long valueLength · 16 bytes · key · value} × any number · 32 bytes      (little-endian)
 *
 * Nothing depends on the result, so a file that cannot be read or parsed is left to RocksDB.
 */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { compareKeys } from '@quorate/tree/stored/ports/key-order'
import { keyLengthMax } from '@quorate/tree/stored/ports/key-value-store'

const fileHeadBytes = 30
const recordHeadBytes = 32
/** Small, because the scan may be in hundreds of files at once. */
const stepBytes = 262_144

/** A file has been read up to the record at `position`. The record before it has this key. */
interface Cursor {
  readonly path: string
  readonly position: number
  readonly key: Uint8Array
}

export class BlobReadAhead {
  readonly #buffer = Buffer.allocUnsafeSlow(stepBytes)
  /** The smallest key is last. */
  readonly #cursors: Cursor[] = []

  constructor(directory: string) {
    for (const name of readdirSync(directory).filter((each) => each.endsWith('.blob')))
      this.#read(`${directory}/${name}`, fileHeadBytes, recordHeadBytes + keyLengthMax)
  }

  /** The scan has arrived at this key. */
  reached(key: Uint8Array): void {
    const cursor = this.#cursors.at(-1)
    if (cursor === undefined || compareKeys(cursor.key, key) > 0) return
    this.#cursors.pop()
    this.#read(cursor.path, cursor.position, stepBytes)
  }

  /** Reads from the record at `position`, and leaves a cursor after the last record that begins in those bytes. */
  #read(path: string, position: number, length: number): void {
    const bytes = this.#buffer.subarray(0, readQuietly(path, this.#buffer, length, position))
    let start = 0
    let next = 0
    let keyEnd = 0
    while (next + recordHeadBytes <= bytes.length) {
      const keyLength = bytes.readUInt32LE(next)
      // The footer starts with a larger number.
      if (keyLength > keyLengthMax) return
      if (next + recordHeadBytes + keyLength > bytes.length) break
      start = next
      keyEnd = start + recordHeadBytes + keyLength
      next = keyEnd + bytes.readUInt32LE(start + 8)
    }
    if (keyEnd === 0) return
    const key = new Uint8Array(bytes.subarray(start + recordHeadBytes, keyEnd))
    const cursor = { path, position: position + next, key }
    const place = this.#cursors.findLastIndex((other) => compareKeys(other.key, key) > 0)
    this.#cursors.splice(place + 1, 0, cursor)
  }
}

/** @returns the number of bytes read; 0 after an error, as when a compaction has removed the file */
function readQuietly(path: string, buffer: Buffer, length: number, position: number): number {
  let descriptor: number | undefined
  try {
    descriptor = openSync(path, 'r')
    return readSync(descriptor, buffer, 0, length, position)
  } catch {
    return 0
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}
