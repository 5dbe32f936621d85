/** Reads the image of one group through `readImage` queries, as records that may span pages. */
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { GroupId } from '../model/records.ts'
import { ask, type BackupParts } from './backup-calls.ts'

export class ImageReader {
  readonly group: GroupId
  readonly #parts: BackupParts
  readonly #id: string
  readonly #reader: JuteReader
  #offset = 0
  #hasMore = true

  constructor(parts: BackupParts, group: GroupId, id: string) {
    this.group = group
    this.#parts = parts
    this.#id = id
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0)
  }

  /**
   * Passes records to `read` until it returns false. It must read a whole record before it has any effect, because a record that the
   * page cuts off is offered again. Yields after each page.
   * @throws PartitionError PARTITION_BACKUP_FAILED
   */
  async *records(read: (reader: JuteReader) => boolean): AsyncGenerator<void, void, void> {
    const reader = this.#reader
    for (;;) {
      const start = reader.position
      try {
        if (!read(reader)) return
      } catch (error) {
        const isCutOff = error instanceof JuteError && error.code === 'JUTE_TRUNCATED'
        if (!isCutOff || !this.#hasMore) throw error
        reader.position = start
        await this.#fetch()
        yield
      }
    }
  }

  /** Renews the image's lease. A failure shows when the image is read. */
  keep(): void {
    if (this.#hasMore) this.#parts.groups.call(this.group, 'keepImage', { id: this.#id }, () => {})
  }

  close(): void {
    if (this.#hasMore) this.#parts.groups.call(this.group, 'closeImage', { id: this.#id }, () => {})
    this.#hasMore = false
  }

  async #fetch(): Promise<void> {
    const args = { id: this.#id, offset: this.#offset }
    const { value, payload } = await ask(this.#parts, this.group, 'readImage', args)
    const reader = this.#reader
    const bytes = new Uint8Array(reader.remaining + payload.length)
    bytes.set(reader.bytes.subarray(reader.position, reader.end))
    bytes.set(payload, reader.remaining)
    reader.reset(bytes, 0, bytes.length)
    this.#offset += payload.length
    this.#hasMore = value.hasMore
  }
}
