/**
 * The files of the change journal: `dataDir/changes/segment.<hex number>`, each a sequence of chunks.
 *
 * 1. A sealed chunk is never overwritten. The open chunk is written again, at the same offset, each time it has grown.
 * 2. A segment has either imported chunks or this server's own. It gets no more chunks after a restart or a failed write.
 * 3. No disk error is thrown. Only the segments that are being written stay open.
 */
import { asError, closing, type Disk, type DiskFile, handOver } from '@quorate/log'
import { type FetchedDisk, inBackground } from '@quorate/log/internal'
import { assertInvariant, type Platform } from '@quorate/protocol'
import { isMissing, type SegmentFile, type SegmentWrite, SegmentWriter } from './segment-writer.ts'
import { type Chunk, chunkHeadLength, type ChunkPlace, readChunkHead } from './chunk.ts'

export interface SegmentFilesParts {
  readonly disk: Disk
  readonly dataDirectory: string
  readonly platform: Platform
  failed(error: Error): void
}

interface Segment extends SegmentFile {
  readonly number: number
  bytes: number
  /** Where the next chunk goes. */
  sealedBytes: number
  isSynced: boolean
}

type SegmentKind = 'own' | 'imported'

export function journalDirectory(dataDirectory: string): string {
  return `${dataDirectory}/changes`
}

export class SegmentFiles {
  bytes = 0
  removedCount = 0
  isAbandoned = false
  /** While it is set, reads go through it, and throw if they miss. */
  view: FetchedDisk | undefined
  readonly #parts: SegmentFilesParts
  readonly #directory: string
  readonly #writer: SegmentWriter
  readonly #segmentsByNumber = new Map<number, Segment>()
  readonly #current: Record<SegmentKind, Segment | undefined> = {
    own: undefined,
    imported: undefined,
  }
  #lastNumber = 0
  #isSyncing = false

  constructor(parts: SegmentFilesParts) {
    this.#parts = parts
    this.#directory = journalDirectory(parts.dataDirectory)
    this.#writer = new SegmentWriter(parts.disk, this.#directory, (error) => this.#failed(error))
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

  prefetch({ segment, offset }: ChunkPlace, length: number): void {
    this.view?.prefetch(['read', this.#pathOf(segment), offset, length])
  }

  /** Appends a sealed chunk and sets its place, which a failure removes again. The bytes must not change until the place is written. */
  append(chunk: Chunk, bytes: Uint8Array): void {
    assertInvariant(chunk.place === undefined, 'a sealed chunk is written once', chunk.from.zxid)
    const segment = this.#segmentFor(chunk.isImported ? 'imported' : 'own')
    const place = { segment: segment.number, offset: segment.sealedBytes, isWritten: false }
    chunk.place = place
    segment.sealedBytes += bytes.length
    this.#write(segment, {
      offset: place.offset,
      bytes,
      isWanted: () => chunk.place === place,
      done(error) {
        if (error === undefined) place.isWritten = true
        else chunk.place = undefined
      },
    })
  }

  /** Writes the open chunk as it is now. The bytes must not change. */
  writeOpenChunk(bytes: Uint8Array): void {
    const segment = this.#segmentFor('own')
    this.#write(segment, { offset: segment.sealedBytes, bytes, isWanted: () => false, done() {} })
  }

  /** Frees the memory of the waiting writes, except for those of the sealed chunks that are still kept. */
  shed(): void {
    this.#writer.shed()
  }

  /** The next chunk of this kind starts a new segment. */
  roll(kind: SegmentKind): void {
    const segment = this.#current[kind]
    this.#current[kind] = undefined
    if (segment !== undefined) this.whenWritten(() => this.#attempt(() => segment.handle?.close()))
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
    this.#writer.add((done) =>
      inBackground(this.#parts.disk, ['remove', segment.path], (error) =>
        done(isMissing(error) ? undefined : error),
      ),
    )
  }

  /** Calls `done`, possibly at once, when the writes so far have ended. */
  whenWritten(done: () => void): void {
    this.#writer.add((ended) => {
      done()
      ended()
    })
  }

  /** Starts to make all completed writes durable. Later writes do not wait for that. */
  sync(): void {
    const { disk } = this.#parts
    const unsynced = [...this.#segmentsByNumber.values()].filter(({ isSynced }) => !isSynced)
    const syncNext = (error?: Error): void => {
      const segment = error === undefined && !this.isAbandoned ? unsynced.pop() : undefined
      this.#isSyncing = segment !== undefined
      if (error !== undefined) this.#failed(error)
      if (segment === undefined) return
      if (!this.#segmentsByNumber.has(segment.number)) return syncNext()
      segment.isSynced = true
      // In order with the removals, because opening a removed file would create it again.
      this.#writer.add((opened) =>
        inBackground(disk, ['openForWrite', segment.path, { truncate: false }], (failure, file) => {
          if (file === undefined) syncNext(failure)
          else handOver((done) => file.sync(done), closing(file, syncNext))
          opened()
        }),
      )
    }
    if (unsynced.length === 0 || this.#isSyncing) return
    this.#isSyncing = true
    handOver((synced) => disk.syncNames(this.#directory, synced), syncNext)
  }

  /** Closes the files after the waiting writes. Nothing more is reported. */
  abandon(): void {
    this.isAbandoned = true
    this.roll('own')
    this.roll('imported')
  }

  #pathOf(number: number): string {
    return `${this.#directory}/segment.${number.toString(16)}`
  }

  #add(number: number): Segment {
    const segment = {
      number,
      path: this.#pathOf(number),
      bytes: 0,
      sealedBytes: 0,
      isSynced: false,
    }
    this.#segmentsByNumber.set(number, segment)
    this.#lastNumber = number
    return segment
  }

  #segmentFor(kind: SegmentKind): Segment {
    return (this.#current[kind] ??= this.#add(this.#lastNumber + 1))
  }

  #write(segment: Segment, write: Omit<SegmentWrite, 'file'>): void {
    const growth = Math.max(0, write.offset + write.bytes.length - segment.bytes)
    segment.bytes += growth
    segment.isSynced = false
    this.bytes += growth
    const done = (error?: Error): void => {
      write.done(error)
      if (error === undefined) return
      for (const kind of ['own', 'imported'] as const)
        if (this.#current[kind] === segment) this.roll(kind)
      // The file was never created.
      if (segment.handle === undefined && this.#segmentsByNumber.delete(segment.number))
        this.bytes -= segment.bytes
      this.#failed(error)
    }
    this.#writer.write({ ...write, file: segment, done })
  }

  #withFile<T>(number: number, read: (file: DiskFile) => T): T | undefined {
    return this.#attempt(() => {
      const file = (this.view ?? this.#parts.disk).openForRead(this.#pathOf(number))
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
      if (this.view?.hasMissed === true) throw error
      this.#failed(error)
      return undefined
    }
  }

  #failed(error: unknown): void {
    if (!this.isAbandoned) this.#parts.failed(asError(error))
  }
}
