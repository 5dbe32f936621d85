/**
 * The files of the change journal: `dataDir/changes/segment.<hex number>`, each a sequence of chunks.
 *
 * 1. A sealed chunk is never overwritten. The open chunk is written again, at the same offset, each time it has grown.
 * 2. A segment has either imported chunks or this server's own. It gets no more chunks after a restart or a failed write.
 * 3. No disk error is thrown. Only the segments that are being written stay open.
 */
import { asError, closing, type Disk, type DiskFile, type Done, handOver } from '@quorate/log'
import type { Platform } from '@quorate/protocol'
import { type Chunk, chunkHeadLength, type ChunkPlace, readChunkHead } from './chunk.ts'

export interface SegmentFilesParts {
  readonly disk: Disk
  readonly dataDirectory: string
  readonly platform: Platform
  failed(error: Error): void
}

interface Segment {
  readonly number: number
  bytes: number
  /** Where the next chunk goes. */
  sealedBytes: number
  isSynced: boolean
  file?: DiskFile | undefined
}

type SegmentKind = 'own' | 'imported'

export function journalDirectory(dataDirectory: string): string {
  return `${dataDirectory}/changes`
}

export class SegmentFiles {
  bytes = 0
  removedCount = 0
  isAbandoned = false
  readonly #parts: SegmentFilesParts
  readonly #directory: string
  readonly #segmentsByNumber = new Map<number, Segment>()
  readonly #current: Record<SegmentKind, Segment | undefined> = {
    own: undefined,
    imported: undefined,
  }
  #lastNumber = 0
  #writingCount = 0
  #waiters: (() => void)[] = []

  constructor(parts: SegmentFilesParts) {
    this.#parts = parts
    this.#directory = journalDirectory(parts.dataDirectory)
  }

  /** The segment that receives the next chunk of this kind, if it exists already. */
  current(kind: SegmentKind): Readonly<Segment> | undefined {
    return this.#current[kind]
  }

  /** Reads the heads of all chunks, in the order of the segments. A damaged head ends its segment. */
  scan(): Chunk[] {
    const chunks: Chunk[] = []
    // Creating the directory blocks on an fsync, which must not wait until the server is serving.
    this.#attempt(() => this.#parts.disk.makeDirectory(this.#directory))
    const names = this.#attempt(() => this.#parts.disk.list(this.#directory)) ?? []
    const numbers = names
      .flatMap((name) => /^segment\.([1-9a-f][0-9a-f]{0,11})$/.exec(name)?.[1] ?? [])
      .map((hex) => Number.parseInt(hex, 16))
    for (const number of numbers.toSorted((a, b) => a - b)) {
      const segment = this.#add(number)
      this.#withFile(number, (file) => {
        this.bytes += segment.bytes = file.size()
        const head = new Uint8Array(chunkHeadLength)
        for (let offset = 0; file.read(head, 0, head.length, offset) === head.length;) {
          const chunk = readChunkHead(head, this.#parts.platform)
          if (chunk === undefined || offset + chunk.length > segment.bytes) break
          chunk.place = { segment: number, offset, isWritten: true }
          chunks.push(chunk)
          offset += chunk.length
        }
      })
    }
    return chunks
  }

  /** Undefined after an error. */
  read({ segment, offset }: ChunkPlace, length: number): Uint8Array | undefined {
    const bytes = new Uint8Array(length)
    return this.#withFile(segment, (file) => bytes.subarray(0, file.read(bytes, 0, length, offset)))
  }

  /** Appends a sealed chunk and sets its place, which a failure removes again. The bytes must not change until the place is written. */
  append(chunk: Chunk, bytes: Uint8Array): void {
    const segment = this.#segmentFor(chunk.isImported ? 'imported' : 'own')
    const place = { segment: segment.number, offset: segment.sealedBytes, isWritten: false }
    chunk.place = place
    segment.sealedBytes += bytes.length
    this.#write(segment, place.offset, bytes, (error) => {
      if (error === undefined) place.isWritten = true
      else chunk.place = undefined
    })
  }

  /** Writes the open chunk as it is now. The bytes must not change. */
  writeOpenChunk(bytes: Uint8Array): void {
    const segment = this.#segmentFor('own')
    this.#write(segment, segment.sealedBytes, bytes, () => {})
  }

  /** The next chunk of this kind starts a new segment. */
  roll(kind: SegmentKind): void {
    const segment = this.#current[kind]
    this.#current[kind] = undefined
    if (segment !== undefined) this.whenWritten(() => this.#attempt(() => segment.file?.close()))
  }

  /** The segments that hold none of these chunks, and will get no more. */
  unused(chunks: readonly Chunk[]): number[] {
    const used = new Set(chunks.map(({ place }) => place?.segment))
    for (const segment of Object.values(this.#current)) used.add(segment?.number)
    return [...this.#segmentsByNumber.keys()].filter((number) => !used.has(number))
  }

  remove(number: number): void {
    const segment = this.#segmentsByNumber.get(number)
    if (segment === undefined) return
    this.#segmentsByNumber.delete(number)
    this.bytes -= segment.bytes
    this.removedCount++
    try {
      this.#parts.disk.remove(this.#pathOf(number))
    } catch (error) {
      if ((error as { readonly code?: unknown }).code !== 'ENOENT') this.#failed(error)
    }
  }

  /** Calls `done`, possibly at once, when no write is in flight. */
  whenWritten(done: () => void): void {
    if (this.#writingCount === 0) done()
    else this.#waiters.push(done)
  }

  /** Starts to make all completed writes durable. */
  sync(): void {
    const { disk } = this.#parts
    const unsynced = [...this.#segmentsByNumber.values()].filter(({ isSynced }) => !isSynced)
    const syncNext = (error?: Error): void => {
      if (error !== undefined) return this.#failed(error)
      const segment = unsynced.pop()
      if (segment === undefined || this.isAbandoned) return
      if (!this.#segmentsByNumber.has(segment.number)) return syncNext()
      segment.isSynced = true
      handOver((synced) => {
        const file = disk.openForWrite(this.#pathOf(segment.number), { truncate: false })
        handOver((done) => file.sync(done), closing(file, synced))
      }, syncNext)
    }
    if (unsynced.length > 0) handOver((synced) => disk.syncNames(this.#directory, synced), syncNext)
  }

  /** Closes the files. Nothing more is started or reported. */
  abandon(): void {
    this.isAbandoned = true
    this.roll('own')
    this.roll('imported')
  }

  #pathOf(number: number): string {
    return `${this.#directory}/segment.${number.toString(16)}`
  }

  #add(number: number): Segment {
    const segment = { number, bytes: 0, sealedBytes: 0, isSynced: false }
    this.#segmentsByNumber.set(number, segment)
    this.#lastNumber = number
    return segment
  }

  #segmentFor(kind: SegmentKind): Segment {
    return (this.#current[kind] ??= this.#add(this.#lastNumber + 1))
  }

  #write(segment: Segment, offset: number, bytes: Uint8Array, done: Done): void {
    const { disk } = this.#parts
    const growth = Math.max(0, offset + bytes.length - segment.bytes)
    segment.bytes += growth
    segment.isSynced = false
    this.bytes += growth
    this.#writingCount++
    const write = (written: Done): void => {
      if (segment.file === undefined) disk.makeDirectory(this.#directory)
      segment.file ??= disk.openForWrite(this.#pathOf(segment.number), { truncate: true })
      segment.file.write(bytes, 0, bytes.length, offset, written)
    }
    handOver(write, (error) => {
      done(error)
      if (error !== undefined) {
        for (const kind of ['own', 'imported'] as const)
          if (this.#current[kind] === segment) this.roll(kind)
        // The file was never created.
        if (segment.file === undefined && this.#segmentsByNumber.delete(segment.number))
          this.bytes -= segment.bytes
        this.#failed(error)
      }
      if (--this.#writingCount === 0) for (const waiter of this.#waiters.splice(0)) waiter()
    })
  }

  #withFile<T>(number: number, read: (file: DiskFile) => T): T | undefined {
    return this.#attempt(() => {
      const file = this.#parts.disk.openForRead(this.#pathOf(number))
      try {
        return read(file)
      } finally {
        file.close()
      }
    })
  }

  #attempt<T>(run: () => T): T | undefined {
    try {
      return run()
    } catch (error) {
      this.#failed(error)
      return undefined
    }
  }

  #failed(error: unknown): void {
    if (!this.isAbandoned) this.#parts.failed(asError(error))
  }
}
