/**
 * Finds earlier values of one subtree in bases and logs, newest base first, and reads no more files than it needs. Its calls block.
 *
 * 1. A value is identified by its path, its version and the zxid of its write. A missing or damaged file therefore never gives a wrong one.
 * 2. Only committed transactions are read, and a snapshot counts only once its checksum has matched.
 */
import { existsSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { parseSnapshotName } from '@quorate/log/disk/data-directories'
import type { DiskFile } from '@quorate/log/disk/disk'
import { asError } from '@quorate/log/log-error'
import { readSnapshot } from '@quorate/log/snapshot/snapshot-reader'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { frameStartLength, isSuccessor } from '@quorate/log/txn-log/log-format'
import type { ListedFile } from '@quorate/log/directory/inventory'
import { isCheckpoint, type UndoSources } from '@quorate/log/directory/undo-files'
import { readInt32, spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { FoundValues, WantedValue } from '@quorate/replica/change-journal/value-archive'
import type { KeyValueReader } from '@quorate/tree/stored/ports/key-value-store'
import {
  storedValueAt,
  type WrittenValue,
  writtenValuesOf,
} from '@quorate/tree/apply/written-values'
import { isWithin } from '@quorate/tree/partition/subtree-order'
import { controlPath } from '@quorate/tree/prepare/reserved-paths'
import { readData, readNode } from '@quorate/tree/stored/format/node-record'
import { NodeDisk } from '../../disk/node-disk.ts'
import { nativeDecompressor as decompressor } from '../../platform/native-gzip.ts'
import type { NativeDatabase } from '../rocksdb/binding.ts'
import { getValue, openDatabase } from '../rocksdb/database.ts'
import { type IndexOptions, type Place, ValueIndex } from './value-index.ts'

export interface Search {
  readonly top: string
  readonly wanted: readonly WantedValue[]
  readonly files: UndoSources
  /** The log is committed up to here. */
  readonly lastZxid: Zxid
  /** Whether Stats may show other zxids than the log, as in a group that has received a unit. */
  readonly hasOffset: boolean
  readonly index: IndexOptions
}

/** Without either field, the search must be repeated. */
export interface SearchResult {
  readonly found?: FoundValues
  readonly problem?: string | undefined
}

type Value = FoundValues[number]

/** How far the logs after a base have been indexed. */
interface Progress {
  /** The last record that was read, and the zxid up to which there is no other. */
  zxid: Zxid
  untilZxid: Zxid
  /** Undefined while it is unknown. */
  zxidOffset: number | undefined
}

/** A file has been moved since it was listed, descriptors are scarce, or the thread is ending. */
class Interruption extends Error {}

const resultBytesMax = 1_048_576
const checkpointOptions = {
  writeBufferBytes: 1_048_576,
  isReadOnly: true,
  openFilesMax: 32,
  isCached: false,
}
const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })

export class ValueSearch {
  readonly #top: Uint8Array
  readonly #index: ValueIndex
  readonly #isStopped: () => boolean
  /** The names of the files that the index refers to. */
  readonly #sources: (string | undefined)[] = []
  readonly #progressByBase = new Map<Zxid, Progress>()
  /** No file stays open between searches, so a purge frees its space. Undefined stands for an unreadable checkpoint. */
  readonly #databaseByName = new Map<string, NativeDatabase | undefined>()
  #open: { readonly name: string; readonly file: DiskFile } | undefined
  #search: Search
  #problem: string | undefined

  constructor(search: Search, isStopped: () => boolean) {
    this.#search = search
    this.#top = utf8Encode(search.top)
    this.#index = new ValueIndex(search.index)
    this.#isStopped = isStopped
  }

  find(search: Search): SearchResult {
    const found: Value[] = []
    this.#search = search
    this.#problem = undefined
    try {
      for (
        let bytes = 0;
        bytes < resultBytesMax && found.length < search.wanted.length;
        bytes += found.at(-1)?.length ?? 0
      )
        found.push(this.#find(search.wanted[found.length]!))
      return { found, problem: this.#problem }
    } catch (error) {
      if (error instanceof Interruption) return {}
      throw error
    } finally {
      for (const each of [this.#open?.file, ...this.#databaseByName.values()]) each?.close()
      this.#open = undefined
      this.#databaseByName.clear()
    }
  }

  close(): void {
    this.#index.close()
  }

  #find(wanted: WantedValue): Value {
    // Of a transaction's writes to one path, the index has only the last, which may belong to another node.
    if (wanted.mzxidMax >= wanted.endZxid) return undefined
    const { files, lastZxid } = this.#search
    const bases = files.bases.filter(({ zxid }) => zxid < wanted.endZxid && zxid <= lastZxid)
    const path = utf8Encode(wanted.path)
    let value = this.#lookUp(path, wanted)
    for (let at = bases.length - 1; at >= 0 && value === undefined; at--) {
      const base = bases[at]!
      if (this.#indexBase(base)) value = this.#lookUp(path, wanted)
      if (value === undefined && isCheckpoint(base))
        value = this.#readCheckpoint(base, (reader) => storedValueOf(reader, path, wanted))
      const untilZxid = Math.min(files.bases[at + 1]?.zxid ?? lastZxid, lastZxid)
      if (value === undefined && this.#indexLogs(base, untilZxid, wanted))
        value = this.#lookUp(path, wanted)
    }
    return value
  }

  #lookUp(path: Uint8Array, wanted: WantedValue): Value {
    const { bases, logs } = this.#search.files
    for (const place of this.#index.places(path, wanted.version)) {
      this.#checkRunning()
      if (!matches(place, wanted)) continue
      const isSource = ({ name }: ListedFile): boolean => name === this.#sources[place.source]
      const source = bases.find(isSource) ?? logs.find(isSource)
      const span = source && this.#attempt(source, () => this.#readSpan(source, place))
      if (span === undefined || !spanEquals(path, span, 4, 4 + readInt32(span, 0))) continue
      return readInt32(span, 4 + path.length) < 0 ? null : span.subarray(8 + path.length)
    }
    return undefined
  }

  #readSpan({ name, path }: ListedFile, place: Place): Uint8Array {
    const span = new Uint8Array(place.length)
    if (this.#open?.name !== name) {
      const file = disk.openForRead(path)
      this.#open?.file.close()
      this.#open = { name, file }
    }
    if (place.offset < 0) this.#index.readCopy(place, span)
    else this.#open.file.read(span, 0, span.length, place.offset)
    if (crc32(span) !== place.crc) throw new Error('a value has changed since it was indexed')
    return span
  }

  /** Undefined if the checkpoint cannot be read. */
  #readCheckpoint<T>(base: ListedFile, read: (reader: KeyValueReader) => T): T | undefined {
    const databases = this.#databaseByName
    const open = (): NativeDatabase => openDatabase(base.path, checkpointOptions)
    if (!databases.has(base.name)) databases.set(base.name, this.#attempt(base, open))
    const database = databases.get(base.name)
    return (
      database &&
      this.#attempt(base, () => read({ get: (key) => getValue(database, key), scan: () => [] }))
    )
  }

  /** @returns whether the index may have grown */
  #indexBase(base: ListedFile): boolean {
    const { zxid } = base
    if (this.#progressByBase.has(zxid)) return false
    const offset = !isCheckpoint(base)
      ? this.#attempt(base, () => this.#indexSnapshot(base))
      : this.#readCheckpoint(base, (reader) => offsetIn(readNode(reader, controlPath)?.data))
    this.#progressByBase.set(zxid, {
      zxid,
      untilZxid: zxid,
      zxidOffset: this.#search.hasOffset ? offset : 0,
    })
    return true
  }

  /** @returns the group's offset */
  #indexSnapshot(base: ListedFile): number {
    const snapshot = { ...base, ...parseSnapshotName(base.name)! }
    const source = this.#sources.push(undefined) - 1
    const position = { nodeOffset: 0 }
    let zxidOffset = 0
    const addNode = (
      bytes: Uint8Array,
      start: number,
      end: number,
      dataStart: number,
      dataEnd: number,
      _aclId: number,
      statAt: number,
    ): void => {
      if (spanEquals(controlPath, bytes, start, end))
        zxidOffset = offsetIn(bytes.subarray(dataStart, dataEnd))
      if (!this.#covers(bytes, start, end)) return
      this.#add(
        source,
        storedValueAt(bytes, start, statAt),
        snapshot.compression === 'none' ? position.nodeOffset : undefined,
      )
    }
    const loader = { addNode, addSession() {}, addAcl() {}, finish() {} }
    readSnapshot({ disk, snapshot, loader, decompressor, position }, () => this.#checkRunning())
    this.#sources[source] = base.name
    return zxidOffset
  }

  /** @returns whether the index may have grown */
  #indexLogs(base: ListedFile, untilZxid: Zxid, wanted: WantedValue): boolean {
    const progress = this.#progressByBase.get(base.zxid)!
    // A value that arrived with its unit was logged here after its write.
    if (progress.untilZxid >= Math.min(untilZxid, wanted.endZxid - 1 - (progress.zxidOffset ?? 0)))
      return false
    const { logs } = this.#search.files
    for (const [at, log] of logs.entries())
      if (log.zxid <= untilZxid && (logs[at + 1]?.zxid ?? Infinity) > progress.zxid + 1)
        this.#attempt(log, () => this.#indexLog(log, progress, Math.min(untilZxid, log.lastZxid)))
    progress.untilZxid = untilZxid
    return true
  }

  #indexLog(log: ListedFile, progress: Progress, untilZxid: Zxid): void {
    const source = this.#sources.push(log.name) - 1
    const reader = new LogFileReader(disk, log.path)
    try {
      while (reader.zxid < untilZxid && reader.next() && reader.zxid <= untilZxid) {
        this.#checkRunning()
        if (reader.zxid <= progress.zxid) continue
        if (this.#search.hasOffset && !isSuccessor(progress.zxid, reader.zxid))
          progress.zxidOffset = undefined
        const txn = reader.bytes.subarray(reader.start, reader.end)
        for (const value of writtenValuesOf(txn, progress, this.#covers))
          this.#add(
            source,
            value,
            reader.offset + frameStartLength + value.span.byteOffset - txn.byteOffset,
          )
        progress.zxid = reader.zxid
      }
      if (reader.tail?.kind === 'damaged') throw new Error(reader.tail.reason)
    } finally {
      reader.close()
    }
  }

  #add(
    source: number,
    { span, version, mzxid, mtime }: WrittenValue,
    offset: number | undefined,
  ): void {
    const place = {
      source,
      offset: offset ?? 0,
      length: span.length,
      crc: crc32(span),
      version,
      mzxid,
      mtime,
    }
    this.#index.add(
      span.subarray(4, 4 + readInt32(span, 0)),
      place,
      offset === undefined ? span : undefined,
    )
  }

  readonly #covers = (bytes: Uint8Array, start: number, end: number): boolean =>
    this.#top.length === 1 || isWithin(this.#top, bytes, start, end)

  /** Other files may have what an unreadable one lacks. */
  #attempt<T>({ path }: ListedFile, read: () => T): T | undefined {
    try {
      return read()
    } catch (error) {
      this.#checkRunning()
      if (!existsSync(path) || (error as NodeJS.ErrnoException).code === 'EMFILE')
        throw new Interruption()
      this.#problem ??= `${path}: ${asError(error).message}`
      return undefined
    }
  }

  #checkRunning(): void {
    if (this.#isStopped()) throw new Interruption()
  }
}

/** @param control the value of the control table's top node */
function offsetIn(control: Uint8Array | undefined): number {
  return control === undefined ? 0 : Number(utf8Decode(control))
}

function storedValueOf(reader: KeyValueReader, path: Uint8Array, wanted: WantedValue): Value {
  const node = readNode(reader, path)
  if (node === undefined || !matches(node, wanted)) return undefined
  return node.dataLength < 0 ? null : new Uint8Array(readData(reader, node))
}

type Version = Pick<WrittenValue, 'version' | 'mzxid' | 'mtime'>

function matches({ version, mzxid, mtime }: Version, wanted: WantedValue): boolean {
  return (
    version === wanted.version &&
    wanted.mzxidMin <= mzxid &&
    mzxid <= wanted.mzxidMax &&
    mtime === (wanted.mtime ?? mtime)
  )
}
