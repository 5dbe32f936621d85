/** Writes the stream of file-stream.ts. It reads one piece ahead, and never waits for the disk. */
import type { StateImage } from '@quorate/consensus/engine/engine-ports'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ExportedFiles, FilePiece } from '@quorate/tree/stored/ports/key-value-store'
import type { WriteBatch } from '@quorate/tree/stored/ports/write-batch'
import { fileStreamMark, FrameKind, writeFrame } from './file-stream.ts'

export interface FileImageParts {
  readonly format: string
  readonly files: ExportedFiles
  /** The zxid of the tree in the files. */
  readonly storedZxid: Zxid
  /** What takes that tree to `zxid`, oldest first. Later additions to a batch are not sent. */
  readonly batches: readonly WriteBatch[]
  readonly zxid: Zxid
  readonly closed: () => void
}

export class FileImage implements StateImage {
  readonly zxid: Zxid
  readonly #parts: Omit<FileImageParts, 'batches'>
  /** The changes that remain to be sent, newest first. */
  readonly #changes: { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]
  /** The result of the last read; undefined while one is in flight. */
  #next: { readonly error: Error | undefined; readonly piece: FilePiece | undefined } | undefined
  #ready: (() => void) | undefined
  #fileCount = 0
  #hasBegun = false
  #isClosed = false

  constructor({ batches, ...parts }: FileImageParts) {
    assertInvariant(
      parts.storedZxid <= parts.zxid,
      'the store is not ahead of its tree',
      parts.zxid,
    )
    this.zxid = parts.zxid
    this.#parts = parts
    this.#changes = batches.flatMap((batch) => [...batch.changes()]).toReversed()
    this.#read()
  }

  waitsForDisk(ready: () => void): boolean {
    if (this.#next === undefined) this.#ready = ready
    return this.#next === undefined
  }

  writeNext(writer: JuteWriter, lengthTarget: number): boolean {
    const { format, storedZxid } = this.#parts
    const frame = (kind: number, writeFields: () => void): void =>
      writeFrame(writer, kind, writeFields)
    if (!this.#hasBegun) {
      this.#hasBegun = true
      writer.writeByte(fileStreamMark)
      frame(FrameKind.head, () => {
        writer.writeString(format)
        writer.writeLong(storedZxid)
      })
    }
    if (this.#changes.length > 0) {
      frame(FrameKind.changes, () => this.#writeChanges(writer, writer.position + lengthTarget))
      return true
    }
    if (this.#next === undefined) return true
    const { error, piece } = this.#next
    if (error !== undefined) frame(FrameKind.failed, () => writer.writeString(error.message))
    else if (piece === undefined) frame(FrameKind.end, () => writer.writeInt(this.#fileCount))
    else {
      frame(FrameKind.piece, () => this.#writePiece(writer, piece))
      this.#read()
    }
    return piece !== undefined
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#parts.files.close()
    this.#parts.closed()
  }

  #writeChanges(writer: JuteWriter, until: number): void {
    do {
      const { key, value } = this.#changes.pop()!
      writer.writeBuffer(key)
      writer.writeBuffer(value ?? null)
    } while (this.#changes.length > 0 && writer.position < until)
  }

  #writePiece(writer: JuteWriter, { name, sizeBytes, position, bytes }: FilePiece): void {
    if (position === 0) this.#fileCount++
    writer.writeString(name)
    writer.writeLong(sizeBytes)
    writer.writeLong(position)
    writer.writeBytes(bytes)
  }

  #read(): void {
    this.#next = this.#ready = undefined
    this.#parts.files.read((error, piece) => {
      this.#next = { error, piece }
      if (!this.#isClosed) this.#ready?.()
    })
  }
}
