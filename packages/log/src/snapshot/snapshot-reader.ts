/**
 * Reads a snapshot into a tree. Nodes are passed as raw bytes, without creating an object or a string for each.
 *
 * A snapshot with a mismatched seal (checksum) is never served: the loader's `finish` is called only after the last seal is verified.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { statPersistedLength } from '@quorate/protocol/client/stat'
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { readSessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DigestHalves, TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import { chunkBytesDefault, ChunkReader } from '../disk/chunk-reader.ts'
import { readFile } from '../disk/read-file.ts'
import type { Decompressor } from './compression.ts'
import { isCutSection, readCutSection } from './cut-section.ts'
import type { SnapshotFile } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { asError, LogError, type LogErrorCode } from '../log-error.ts'
import { isOutcomeSection, readOutcomeHead, readOutcomes } from './outcome-section.ts'
import {
  loadAtOnce,
  type LoadProgress,
  loadSliceBytesDefault,
  type SlicedLoad,
} from '../recovery/sliced-load.ts'
import { isSnappyMagic } from './snappy.ts'
import {
  digestSectionLength,
  isEnd,
  isSeal,
  isSnapshotHeader,
  sealLength,
  snapshotDigestVersion,
  snapshotHeaderLength,
  zxidSectionLength,
} from './snapshot-format.ts'
import { SnapshotSource } from './snapshot-source.ts'

export interface ReadSnapshotOptions {
  readonly disk: Disk
  readonly snapshot: SnapshotFile
  /** The loader of an empty tree. */
  readonly loader: TreeLoader
  /** Without a decompressor, a gzip snapshot is refused. */
  readonly decompressor?: Decompressor | undefined
  /** Uncompressed bytes in a slice; see {@link readSnapshotInSlices}. */
  readonly loadSliceBytes?: number | undefined
  /** Before each node is added, it is set to the node's offset in the uncompressed file. */
  readonly position?: { nodeOffset: number }
}

/** The snapshot's metadata sections, which follow the tree. */
export interface SnapshotSections {
  /** The tree's digest at a zxid, if known. In a fuzzy Apache ZooKeeper snapshot, that zxid is later than the one in the file name. */
  readonly digest: { readonly zxid: Zxid; readonly halves: DigestHalves } | undefined
  readonly lastZxid: Zxid | undefined
  /** In the backup of a partitioned ensemble: the record of where each group's log continues. */
  readonly cut?: Uint8Array
  /** Set if the snapshot records the outcomes of writes, as only Quorate's do. */
  readonly hasOutcomes?: boolean
}

const checkBytes = 16

/** Whether the file looks like a complete snapshot, judging by its first or last bytes as Apache ZooKeeper does. */
export function isPlausibleSnapshot(disk: Disk, snapshot: SnapshotFile): boolean {
  return readFile(disk, snapshot.path, (file) => {
    const size = file.size()
    if (size < 10) return false
    const bytes = new Uint8Array(checkBytes)
    if (snapshot.compression === 'none') {
      return file.read(bytes, 0, 5, size - 5) === 5 && isEnd(bytes, 0)
    }
    file.read(bytes, 0, 8, 0)
    if (snapshot.compression === 'gz') return bytes[0] === 0x1f && bytes[1] === 0x8b
    return isSnappyMagic(bytes)
  })
}

/**
 * Feeds the loader and finishes it at the zxid in the file's name.
 * @param progressed called after each slice
 * @throws LogError SNAPSHOT_DAMAGED, SNAPSHOT_SEAL, SNAPSHOT_COMPRESSION, SNAPSHOT_REFUSED; the tree must then be discarded
 */
export function readSnapshot(
  options: ReadSnapshotOptions,
  progressed?: (progress: LoadProgress) => void,
): SnapshotSections {
  return loadAtOnce(readSnapshotInSlices(options), progressed)
}

/** Like {@link readSnapshot}, but stops after every `loadSliceBytes` of nodes. */
export function* readSnapshotInSlices(options: ReadSnapshotOptions): SlicedLoad<SnapshotSections> {
  const { disk, snapshot, loader } = options
  const source = new SnapshotSource(disk, snapshot, options.decompressor)
  try {
    const chunks = new ChunkReader(source, {
      isSummed: true,
      chunkBytes: Math.min(chunkBytesDefault, source.fileBytes + 1),
    })
    const parser = new SnapshotParser(chunks, options)
    parser.readHead()
    while (parser.readNodes(options.loadSliceBytes ?? loadSliceBytesDefault)) yield source.progress
    const sections = parser.readTail()
    loader.finish(snapshot.zxid, sections.digest?.zxid)
    return sections
  } catch (error) {
    if (error instanceof LogError || error instanceof InvariantError) throw error
    throw new LogError('SNAPSHOT_REFUSED', `cannot load the snapshot: ${asError(error).message}`, {
      file: snapshot.path,
      cause: error,
    })
  } finally {
    source.close()
  }
}

/** Lengths have no upper limit here: data that a server once accepted must load again, regardless of the current `jute.maxbuffer`. */
class SnapshotParser {
  readonly #chunks: ChunkReader
  readonly #path: string
  readonly #loader: TreeLoader
  readonly #position: ReadSnapshotOptions['position']

  constructor(chunks: ChunkReader, options: ReadSnapshotOptions) {
    this.#chunks = chunks
    this.#path = options.snapshot.path
    this.#loader = options.loader
    this.#position = options.position
  }

  /** Reads everything before the nodes. */
  readHead(): void {
    this.#need(snapshotHeaderLength)
    if (!isSnapshotHeader(this.#chunks.bytes, this.#chunks.position)) {
      this.#refuse('the file does not start with "ZKSN"')
    }
    this.#chunks.position += snapshotHeaderLength
    this.#readSessions()
    this.#readAcls()
  }

  /** Reads everything after the nodes. */
  readTail(): SnapshotSections {
    this.#readSeal()
    return this.#readSections()
  }

  #readSessions(): void {
    for (let count = this.#readCount('session'); count > 0; count--) {
      this.#need(12)
      const { bytes, position } = this.#chunks
      this.#chunks.position += 12
      this.#loader.addSession(readSessionId(bytes, position), readInt32(bytes, position + 8))
    }
  }

  #readAcls(): void {
    for (let count = this.#readCount('ACL'); count > 0; count--) {
      const aclId = this.#readLong()
      const acl: Acl[] = []
      for (let entries = this.#readCount('ACL entry'); entries > 0; entries--) {
        const perms = this.#readInt()
        acl.push({ perms, id: { scheme: this.#readString(), id: this.#readString() } })
      }
      this.#loader.addAcl(aclId, acl)
    }
  }

  /**
   * Reads about `sliceBytes` of nodes: ustring path · buffer data · long aclId · StatPersisted, until the path is "/".
   * @returns whether there may be more nodes
   */
  readNodes(sliceBytes: number): boolean {
    const chunks = this.#chunks
    for (const sliceEnd = chunks.offset + sliceBytes; chunks.offset < sliceEnd;) {
      this.#need(5)
      if (isEnd(chunks.bytes, chunks.position)) {
        chunks.position += 5
        return false
      }
      const pathLength = this.#lengthAt(0, 'path')
      if (pathLength < 0) this.#refuse('a path is null')
      this.#need(8 + pathLength)
      const dataLength = this.#lengthAt(4 + pathLength, 'data')
      const length = 8 + pathLength + Math.max(dataLength, 0) + 8 + statPersistedLength
      this.#need(length)
      const pathStart = chunks.position + 4
      const dataStart = pathStart + pathLength + 4
      const dataEnd = dataStart + Math.max(dataLength, 0)
      if (this.#position !== undefined) this.#position.nodeOffset = chunks.offset
      this.#loader.addNode(
        chunks.bytes,
        pathStart,
        pathStart + pathLength,
        dataLength < 0 ? -1 : dataStart,
        dataLength < 0 ? -1 : dataEnd,
        readLong(chunks.bytes, dataEnd),
        dataEnd + 8,
      )
      chunks.position += length
    }
    return true
  }

  #readSections(): SnapshotSections {
    const chunks = this.#chunks
    let digest: SnapshotSections['digest']
    let lastZxid: Zxid | undefined
    let cut: Uint8Array | undefined
    let hasOutcomes = false
    while (chunks.ensure(1)) {
      if (lastZxid === undefined && this.#isSealAt(zxidSectionLength)) {
        lastZxid = readLong(chunks.bytes, chunks.position)
        chunks.position += zxidSectionLength
      } else if (digest === undefined && this.#isSealAt(digestSectionLength)) {
        digest = this.#takeDigest()
      } else if (isOutcomeSection(chunks)) {
        this.#readOutcomes()
        hasOutcomes = true
      } else if (isCutSection(chunks)) cut = readCutSection(chunks, (length) => this.#need(length))
      else this.#skipUnknown()
      this.#readSeal()
    }
    return { digest, lastZxid, ...(cut && { cut }), ...(hasOutcomes && { hasOutcomes }) }
  }

  #takeDigest(): SnapshotSections['digest'] {
    const { bytes, position } = this.#chunks
    this.#chunks.position += digestSectionLength
    const zxid = readLong(bytes, position)
    if (zxid === 0 || readInt32(bytes, position + 8) !== snapshotDigestVersion) return undefined
    const halves = { high: readInt32(bytes, position + 12), low: readInt32(bytes, position + 16) }
    return { zxid, halves }
  }

  #readOutcomes(): void {
    const { bounds, entriesLength } = readOutcomeHead(this.#chunks)
    const entries = readOutcomes(this.#chunks, entriesLength, (length) => this.#need(length))
    this.#loader.loadOutcomes?.(bounds, entries)
    // Skip any entries that the loader did not consume.
    while (entries.next().done !== true);
  }

  /** Skips sections from other versions, such as an older digest, up to the seal at the end of the file. */
  #skipUnknown(): void {
    const chunks = this.#chunks
    while (chunks.ensure(sealLength + 1)) chunks.position += chunks.available - sealLength
  }

  #isSealAt(distance: number): boolean {
    const chunks = this.#chunks
    if (!chunks.ensure(distance + sealLength)) return false
    const { bytes, position } = chunks
    const end = position + distance
    const checksum = adler32(chunks.checksum(), bytes, position, end)
    return isSeal(bytes, end, checksum)
  }

  #readSeal(): void {
    if (!this.#isSealAt(0)) {
      this.#refuse(
        'the checksum does not match the bytes before it; the file is damaged',
        'SNAPSHOT_SEAL',
      )
    }
    this.#chunks.position += sealLength
  }

  #readInt(): number {
    this.#need(4)
    const at = this.#chunks.position
    this.#chunks.position += 4
    return readInt32(this.#chunks.bytes, at)
  }

  #readLong(): number {
    this.#need(8)
    const at = this.#chunks.position
    this.#chunks.position += 8
    return readLong(this.#chunks.bytes, at)
  }

  /** A count of −1 (a null vector) means no entries. */
  #readCount(what: string): number {
    const count = this.#readInt()
    if (count < -1) this.#refuse(`the ${what} count is ${count}; expected 0 or more`)
    return count
  }

  #readString(): string {
    this.#need(4)
    const length = Math.max(this.#lengthAt(0, 'ACL string'), 0)
    this.#need(4 + length)
    const start = this.#chunks.position + 4
    this.#chunks.position = start + length
    return utf8Decode(this.#chunks.bytes, start, start + length)
  }

  #lengthAt(distance: number, what: string): number {
    const length = readInt32(this.#chunks.bytes, this.#chunks.position + distance)
    if (length < -1)
      this.#refuse(`the length of a ${what} is ${length}; expected -1 (null) or more`)
    return length
  }

  #need(length: number): void {
    if (length === Infinity || !this.#chunks.ensure(length))
      this.#refuse(`the file ends inside a field of ${length} bytes`)
  }

  #refuse(message: string, code: LogErrorCode = 'SNAPSHOT_DAMAGED'): never {
    throw new LogError(code, message, { file: this.#path, offset: this.#chunks.offset })
  }
}
