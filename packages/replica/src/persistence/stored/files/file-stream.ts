/**
 * The stream that takes the place of a snapshot between two servers with stores: the files of the sender's store, and the changes that
 * its tree has and those files lack. Together they are the tree at the zxid of the SNAP.
 *
 *     stream   byte 0xD1 · head · changes × any number · piece × any number · end · ustring "BenWasHere"
 *     frame    int length · int CRC-32 of the next `length` bytes · byte kind · the fields of that kind
 *
 *     1 head     ustring format · long zxid of the tree in the files
 *     2 changes  {buffer key · buffer value, null to delete} × any number
 *     3 piece    ustring file name · long size of the file · long position · the bytes
 *     4 end      int number of files
 *     5 failed   ustring reason; the sender cannot read its files, and the stream is void
 *
 * A snapshot starts with a count of sessions, whose first byte is never 0xD1.
 *
 * 1. The parser's result does not depend on how the stream is split into chunks.
 * 2. The parser passes on only frames with a valid checksum, and only the pieces of whole files with distinct, plain names, in order.
 */
import { LogError } from '@quorate/log/log-error'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { crc32 } from '@quorate/protocol/platform/crc32'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type FilePiece, keyLengthMax } from '@quorate/tree/stored/ports/key-value-store'
import { WriteBatch } from '@quorate/tree/stored/ports/write-batch'

export const fileStreamMark = 0xd1

export const FrameKind = { head: 1, changes: 2, piece: 3, end: 4, failed: 5 } as const

/** The limit for one frame, and for all changes together. A sender's unwritten changes are normally below 64 MiB. */
const bufferedBytesMax = 128 * 1_048_576
const fileCountMax = 1_000_000
const frameHeadBytes = 8
const signature = 'BenWasHere'
const plainName = /^\w[\w.-]{0,127}$/

export function writeFrame(writer: JuteWriter, kind: number, writeFields: () => void): void {
  const at = writer.reserve(frameHeadBytes)
  const start = writer.position
  writer.writeByte(kind)
  writeFields()
  writeInt32(writer.bytes, at, writer.position - start)
  writeInt32(writer.bytes, at + 4, crc32(0, writer.bytes, start, writer.position))
}

export interface FileStreamTarget {
  /** The format of the files that this server can open. */
  readonly format: string
  /** The piece is valid during the call. */
  pieceReceived(piece: FilePiece): void
}

/** The stream is well-formed, but this server cannot use it. */
export class StoreCopyError extends Error {
  override readonly name = 'StoreCopyError'
  readonly code = 'STORE_COPY_FAILED'

  constructor(reason: string, options?: ErrorOptions) {
    super(`cannot copy the files of the store (${reason}); asking for a snapshot instead`, options)
  }
}

type Part = 'mark' | 'frameHead' | 'frame' | 'signature' | 'end'

export class FileStreamParser {
  readonly changes: WriteBatch = new WriteBatch()
  /** The zxid of the tree in the files; undefined before the head. */
  storedZxid: Zxid | undefined
  readonly #target: FileStreamTarget
  readonly #buffer: JuteWriter
  readonly #names = new Set<string>()
  #part: Part = 'mark'
  #partBytes = 1
  #crc = 0
  /** The last file, and how much of it has arrived. */
  #file = { name: '', sizeBytes: 0, receivedBytes: 0 }

  constructor(target: FileStreamTarget) {
    this.#target = target
    this.#buffer = new JuteWriter(256)
  }

  get isComplete(): boolean {
    return this.#part === 'end'
  }

  get fileCount(): number {
    return this.#names.size
  }

  /**
   * Consumes `bytes[start, end)`. Do not call it again after it has thrown.
   * @returns the offset just after the stream if it ends in these bytes, otherwise −1
   * @throws LogError STATE_STREAM_BAD; StoreCopyError
   */
  push(bytes: Uint8Array, start: number, end: number): number {
    if (this.isComplete) refuse('it has already ended')
    const buffer = this.#buffer
    for (let at = start; at < end;) {
      const until = Math.min(end, at + this.#partBytes - buffer.position)
      buffer.writeBytes(bytes, at, until)
      at = until
      if (buffer.position < this.#partBytes) break
      try {
        this.#take(new JuteReader(buffer.bytes, 0, buffer.position, { lengthMax: buffer.position }))
      } catch (error) {
        if (error instanceof JuteError) refuse(error.message)
        throw error
      }
      buffer.position = 0
      if (this.isComplete) return at
    }
    return -1
  }

  #take(reader: JuteReader): void {
    switch (this.#part) {
      case 'mark':
        if (reader.bytes[0] !== fileStreamMark) refuse('its first byte is wrong')
        return this.#expect('frameHead', frameHeadBytes)
      case 'frameHead': {
        const length = reader.readInt()
        if (length < 1 || length > bufferedBytesMax)
          refuse(`a frame has ${length} bytes; expected 1 to ${bufferedBytesMax}`)
        this.#crc = readInt32(reader.bytes, 4)
        return this.#expect('frame', length)
      }
      case 'frame':
        if ((crc32(0, reader.bytes, 0, reader.end) | 0) !== this.#crc)
          refuse('a frame has a wrong checksum')
        this.#expect('frameHead', frameHeadBytes)
        return this.#takeFrame(reader.readByte(), reader)
      default:
        if (reader.readString() !== signature) refuse(`the signature "${signature}" is missing`)
        return this.#expect('end', 0)
    }
  }

  #expect(part: Part, lengthBytes: number): void {
    this.#part = part
    this.#partBytes = lengthBytes
  }

  #takeFrame(kind: number, reader: JuteReader): void {
    if ((kind === FrameKind.head) !== (this.storedZxid === undefined))
      refuse('it must start with its head, and have only one')
    switch (kind) {
      case FrameKind.head:
        return this.#takeHead(reader)
      case FrameKind.changes:
        return this.#takeChanges(reader)
      case FrameKind.piece:
        return this.#takePiece(reader)
      case FrameKind.end:
        this.#requireWholeFile()
        if (reader.readInt() !== this.fileCount) refuse('files are missing')
        return this.#expect('signature', 4 + signature.length)
      case FrameKind.failed:
        throw new StoreCopyError(`the sender cannot read them: ${shortText(reader)}`)
      default:
        refuse(`a frame has the unknown kind ${kind}`)
    }
  }

  #takeHead(reader: JuteReader): void {
    const { format } = this.#target
    const found = shortText(reader)
    if (found !== format) throw new StoreCopyError(`their format is "${found}", not "${format}"`)
    this.storedZxid = reader.readLong()
  }

  #takeChanges(reader: JuteReader): void {
    if (this.changes.bytes + reader.remaining > bufferedBytesMax)
      throw new StoreCopyError(`the unwritten changes exceed ${bufferedBytesMax} bytes`)
    while (reader.remaining > 0) {
      const key = reader.readBuffer()
      const value = reader.readBuffer()
      if (key === null || key.length === 0 || key.length > keyLengthMax)
        refuse(`a key must have 1 to ${keyLengthMax} bytes`)
      if (value === null) this.changes.delete(key)
      else this.changes.put(key, value)
    }
  }

  #takePiece(reader: JuteReader): void {
    const name = shortText(reader)
    const sizeBytes = reader.readLong()
    const position = reader.readLong()
    const bytes = reader.bytes.subarray(reader.position, reader.end)
    if (!plainName.test(name)) refuse(`${JSON.stringify(name)} is not a valid file name`)
    if (!this.#names.has(name)) {
      this.#requireWholeFile()
      if (this.#names.add(name).size > fileCountMax) refuse(`it has over ${fileCountMax} files`)
      this.#file = { name, sizeBytes, receivedBytes: 0 }
    }
    const file = this.#file
    const isNext = name === file.name && position === file.receivedBytes
    if (!isNext || sizeBytes !== file.sizeBytes || position + bytes.length > sizeBytes)
      refuse(`the ${bytes.length} bytes at ${position} do not continue the file ${name}`)
    file.receivedBytes += bytes.length
    this.#target.pieceReceived({ name, sizeBytes, position, bytes })
  }

  #requireWholeFile(): void {
    const { name, sizeBytes, receivedBytes } = this.#file
    if (receivedBytes < sizeBytes)
      refuse(`the file ${name} ends after ${receivedBytes} of ${sizeBytes} bytes`)
  }
}

/** Limited, because it may be logged. */
function shortText(reader: JuteReader): string {
  return (reader.readString() ?? '').slice(0, 256)
}

export function refuse(reason: string): never {
  throw new LogError('STATE_STREAM_BAD', `the stream of the store's files is malformed: ${reason}`)
}
