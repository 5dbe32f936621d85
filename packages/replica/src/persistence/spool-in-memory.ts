/**
 * An in-memory disk with a single file, stored in chunks. It buffers a snapshot from the leader while the real disk is full. It grows to
 * the size of the snapshot, and is released once the snapshot is loaded.
 */
import type { Disk, DiskFile, Done } from '@quorate/log/disk/disk'

const chunkBytes = 1_048_576

export class SpoolInMemory implements Disk, DiskFile {
  #chunks: Uint8Array[] = []
  #size = 0

  openForRead(): DiskFile {
    return this
  }

  openForWrite(): DiskFile {
    return this
  }

  /** Always empty, since there are no old files to remove. */
  list(): readonly string[] {
    return []
  }

  makeDirectory(): void {}

  rename(): void {}

  remove(): void {}

  syncNames(_directory: string, done: Done): void {
    done()
  }

  size(): number {
    return this.#size
  }

  read(target: Uint8Array, start: number, end: number, position: number): number {
    const count = Math.max(0, Math.min(end - start, this.#size - position))
    for (let done = 0; done < count;) {
      const { chunk, offset } = this.#at(position + done)
      const part = chunk.subarray(offset, offset + count - done)
      target.set(part, start + done)
      done += part.length
    }
    return count
  }

  write(source: Uint8Array, start: number, end: number, position: number, done: Done): void {
    for (let at = start; at < end;) {
      const { chunk, offset } = this.#at(position + at - start)
      const length = Math.min(end - at, chunk.length - offset)
      chunk.set(source.subarray(at, at + length), offset)
      at += length
    }
    this.#size = Math.max(this.#size, position + end - start)
    done()
  }

  sync(done: Done): void {
    done()
  }

  truncate(size: number): void {
    this.#size = Math.min(this.#size, size)
  }

  close(): void {}

  /** The chunk that holds this position, allocated if necessary. All earlier chunks already exist. */
  #at(position: number): { readonly chunk: Uint8Array; readonly offset: number } {
    const index = Math.floor(position / chunkBytes)
    const chunk = (this.#chunks[index] ??= new Uint8Array(chunkBytes))
    return { chunk, offset: position - index * chunkBytes }
  }
}
