/** An export file on the disk, which may be gzipped. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import type { Progress } from '@quorate/data-tools/reporting'
import { ExportContent, invalidFile } from '@quorate/data-tools/subtree/export-content'
import { nativeDecompressor } from '@quorate/server/platform/native-gzip'

const chunkBytes = 262_144

export class ExportFile {
  readonly content: ExportContent
  readonly #descriptor: number

  /**
   * @param name what messages call the file
   * @throws SubtreeError IMPORT_FILE_INVALID
   */
  constructor(path: string, name: string) {
    this.content = new ExportContent(name, (progress) => this.#chunks(progress))
    try {
      this.#descriptor = openSync(path, 'r')
    } catch (cause) {
      throw invalidFile(name, cause)
    }
  }

  close(): void {
    closeSync(this.#descriptor)
  }

  *#chunks(progress: Progress | undefined): Generator<Buffer> {
    const stats = fstatSync(this.#descriptor)
    if (!stats.isFile()) throw new Error('it is not a file')
    const total = stats.size
    let position = 0
    const file = {
      read: (target: Uint8Array, start: number, end: number): number => {
        const length = readSync(this.#descriptor, target, start, end - start, position)
        position += length
        progress?.update({ done: position, total, unit: 'bytes' })
        return length
      },
    }
    const chunk = Buffer.alloc(chunkBytes)
    readSync(this.#descriptor, chunk, 0, 2, 0)
    const isGzip = chunk.toString('hex', 0, 2) === '1f8b'
    const gunzip = isGzip ? nativeDecompressor.openGunzip!(file) : undefined
    try {
      for (let length = 1; length > 0;) {
        length = (gunzip ?? file).read(chunk, 0, chunkBytes)
        yield chunk.subarray(0, length)
      }
    } finally {
      gunzip?.close()
    }
  }
}
