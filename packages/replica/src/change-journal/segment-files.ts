/**
 * The files of the change journal: `dataDir/changes/segment.<hex number>`, each a sequence of chunks. `values.<hex number>` has
 * a segment's borrowed values, once they have been copied from the log. They count towards its size from the start.
 *
 * 1. A sealed chunk is never overwritten. The open chunk is written again, at the same offset, each time it has grown.
 * 2. A segment has either imported chunks or this server's own. It gets no more chunks after a restart or a failed write.
 * 3. No disk error is thrown. Only the segments that are being written stay open.
 */
import type { Disk, DiskFile, Done } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { closing, handOver } from '@quorate/log/disk/steps'
import { asError } from '@quorate/log/log-error'
import { folderOf } from '@quorate/log/directory/file-kinds'
import { inBackground } from '@quorate/log/disk/background'
import type { FetchedDisk } from '@quorate/log/disk/fetched-disk'
import { readFile } from '@quorate/log/disk/read-file'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isMissing, type SegmentFile, type SegmentWrite, SegmentWriter } from './segment-writer.ts'
import {
  type Chunk,
  chunkHeadLength,
  type ChunkPlace,
  ChunkVersion,
  loanLength,
  readChunkHead,
  readLoan,
} from './chunk.ts'

export interface SegmentFilesParts {
  readonly disk: Disk
  readonly dataDirectory: string
  failed(error: Error): void
}

interface Segment extends SegmentFile {
  readonly number: number
  bytes: number
  /** Where the next chunk goes. */
  sealedBytes: number
  valuesBytes: number
  hasValues: boolean
  isSynced: boolean
}

type SegmentKind = 'own' | 'imported'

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
    this.#directory = folderOf('journal', parts.dataDirectory)
    this.#writer = new SegmentWriter(parts.disk, this.#directory, (error) => this.#failed(error))
  }

  /** The part of {@link bytes} that is still only in the log. */
  get borrowedBytes(): number {
    const segments = [...this.#segmentsByNumber.values()]
    return segments.reduce((sum, each) => sum + (each.hasValues ? 0 : each.valuesBytes), 0)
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
    const orphans = new Set(
      names
        .filter((name) => /^values\.[0-9a-f]+(\.tmp)?$/.test(name))
        .map((name) => `${this.#directory}/${name}`),
    )
    for (const number of numbers.toSorted((a, b) => a - b)) {
      const segment = this.#add(number)
      segment.hasValues = orphans.delete(this.#pathOf(number, 'values'))
      this.#attempt(() =>
        readFile(this.#parts.disk, segment.path, (file) => this.#scanFile(file, segment, chunks)),
      )
      this.bytes += segment.bytes += segment.valuesBytes
    }
    for (const path of orphans) this.#removeFile(path)
    return chunks
  }

  #scanFile(file: DiskFile, segment: Segment, chunks: Chunk[]): void {
    segment.bytes = file.size()
    for (let offset = 0; ;) {
      const chunk = readChunkHead(readSpan(file, offset, chunkHeadLength))
      if (chunk === undefined || offset + chunk.length > segment.bytes) return
      chunk.place = { segment: segment.number, offset, isWritten: true }
      offset += chunk.length
      if (chunk.version === ChunkVersion.borrowsValues) {
        chunk.loan = readLoan(readSpan(file, offset - loanLength, loanLength))
        if (chunk.loan === undefined) return
        segment.valuesBytes = chunk.loan.valuesOffset + chunk.loan.valuesLength
      }
      chunks.push(chunk)
    }
  }

  /** Undefined after an error. */
  read(chunk: Chunk, buffer?: Uint8Array): Uint8Array | undefined {
    return this.#attempt(() => this.readFrom(this.view ?? this.#parts.disk, chunk, buffer))
  }

  /** Like {@link read}, but it throws the disk's errors. */
  readFrom(disk: Disk, { place, length }: Chunk, buffer?: Uint8Array): Uint8Array {
    return readFile(disk, this.#pathOf(place!.segment), (file) =>
      readSpan(file, place!.offset, length, buffer),
    )
  }

  hasValues(segment: number): boolean {
    return this.#segmentsByNumber.get(segment)?.hasValues === true
  }

  /** Undefined after an error. */
  readValues({ place, loan }: Chunk): Uint8Array | undefined {
    return this.#attempt(() =>
      readFile(this.view ?? this.#parts.disk, this.#pathOf(place!.segment, 'values'), (file) =>
        readSpan(file, loan!.valuesOffset, loan!.valuesLength),
      ),
    )
  }

  /** The segment has its values once they are durable. */
  writeValues(number: number, values: Uint8Array, ended: Done): void {
    const segment = this.#segmentsByNumber.get(number)
    if (segment === undefined) return ended()
    assertInvariant(
      segment !== this.#current.own,
      'only a finished segment gets its values',
      number,
    )
    const path = this.#pathOf(number, 'values')
    this.#writer.add((done) =>
      writeFileAtomically(this.#parts.disk, path, values, (error) => {
        if (error === undefined) segment.hasValues = true
        else this.#removeFile(`${path}.tmp`)
        ended(error)
        done(error)
      }),
    )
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
    if (chunk.loan !== undefined)
      segment.valuesBytes = chunk.loan.valuesOffset + chunk.loan.valuesLength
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
    this.#removeFile(segment.path)
    if (segment.valuesBytes > 0 || segment.hasValues)
      this.#removeFile(this.#pathOf(number, 'values'))
  }

  #removeFile(path: string): void {
    this.#writer.add((done) =>
      inBackground(this.#parts.disk, ['remove', path], (error) =>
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

  #pathOf(number: number, kind: 'segment' | 'values' = 'segment'): string {
    return `${this.#directory}/${kind}.${number.toString(16)}`
  }

  #add(number: number): Segment {
    const segment = {
      number,
      path: this.#pathOf(number),
      bytes: 0,
      sealedBytes: 0,
      valuesBytes: 0,
      hasValues: false,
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
    const growth = Math.max(
      0,
      write.offset + write.bytes.length + segment.valuesBytes - segment.bytes,
    )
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

function readSpan(
  file: DiskFile,
  offset: number,
  length: number,
  bytes: Uint8Array = new Uint8Array(length),
): Uint8Array {
  return bytes.subarray(0, file.read(bytes, 0, length, offset))
}
