/** Opens, reads and closes one RocksDB database, and translates its errors. */
import { existsSync } from 'node:fs'
import type { KeyRange, KeyValue } from '@quorate/tree/stored/ports/key-value-store'
import {
  type FlushOptions,
  loadBinding,
  type NativeDatabase,
  type NativeReader,
} from './binding.ts'

export interface DatabaseOptions {
  readonly writeBufferBytes: number
  readonly isReadOnly: boolean
  /** The table files to keep open. Default: the binding's, which is at least 1,024. */
  readonly openFilesMax?: number | undefined
  /** Whether it uses the block cache of the process. Default true. */
  readonly isCached?: boolean
}

/** The binding's own encoders accept only a `Buffer`, and would store any other array as text. */
const keyEncoder = {
  readKey: (source: Uint8Array, start: number, end: number): Uint8Array =>
    new Uint8Array(source.subarray(start, end)),
  writeKey(key: Uint8Array, target: Uint8Array, start: number): number {
    target.set(key, start)
    return start + key.length
  },
}

/** By default, a flush waits for a whole compaction rather than let RocksDB slow writes down gradually. */
export const flushAtOnce: FlushOptions = { allowWriteStall: true }

/** The binding's defaults make a scan of uncached files several times slower. */
const plainReadAhead = { asyncIO: false, adaptiveReadahead: false, autoReadaheadSize: false }

/** One write buffer takes the writes while the others are flushed. */
export const writeBufferCount = 3

const warningLevel = 2

/** RocksDB reports system errors only as text. */
const codeByText = [
  [/No space left on device|Max allowed space/, 'ENOSPC'],
  // After a full disk, RocksDB looks for free space every five seconds, and refuses to resume until it has found some.
  [/Recovery in progress/, 'ENOSPC'],
  [/Disk quota exceeded/, 'EDQUOT'],
  [/Too many open files/, 'EMFILE'],
  [/Permission denied/, 'EACCES'],
  [/While lock file|lock hold by/, 'EBUSY'],
  [/Cannot allocate memory/, 'ENOMEM'],
  [/Read-only file system/, 'EROFS'],
] as const

/** Databases that could not be closed because their flush failed, by path. */
const unflushed = new Map<string, NativeDatabase>()

export function createDatabase(path: string, options: DatabaseOptions): NativeDatabase {
  return withStoreErrors(() =>
    loadBinding().RocksDatabase.open(path, {
      encoding: 'binary',
      keyEncoder,
      readOnly: options.isReadOnly,
      noBlockCache: options.isCached === false,
      // The transaction log is the only write-ahead log.
      disableWAL: true,
      writeBufferSize: options.writeBufferBytes,
      maxWriteBufferNumber: writeBufferCount,
      // By default, flushed write buffers stay in memory to detect conflicts between writers. There is only one writer.
      maxWriteBufferSizeToMaintain: 1,
      maxOpenFiles: options.openFilesMax ?? 0,
      // One thread flushes. A compaction that rewrites blob files takes many seconds, so another thread must merge the new level 0 files
      // meanwhile, or their number stops all writes. RocksDB uses more than one only while it is behind.
      parallelismThreads: 4,
      compression: 'lz4',
      infoLogLevel: warningLevel,
      maxLogFileSize: 1_048_576,
    }),
  )
}

/** @throws if the database is missing or damaged */
export function openDatabase(path: string, options: DatabaseOptions): NativeDatabase {
  const previous = unflushed.get(path)
  if (previous !== undefined) {
    withStoreErrors(() => resumeAndClose(previous))
    unflushed.delete(path)
  }
  // RocksDB would create an empty database instead.
  if (!existsSync(`${path}/CURRENT`)) throw new Error(`${path}/CURRENT is missing.`)
  return createDatabase(path, options)
}

/**
 * The binding refuses to open a path again after a close whose flush has failed, as on a full disk. Such a database therefore stays
 * open until it is needed again or removed. Its unflushed writes are also in the transaction log.
 */
export function closeDatabase(path: string, database: NativeDatabase): void {
  try {
    resumeAndClose(database)
  } catch {
    unflushed.set(path, database)
  }
}

/** Call this before the files of a closed database are moved away. */
export function releaseDatabase(path: string): void {
  unflushed.get(path)?.destroy()
  unflushed.delete(path)
}

function resumeAndClose(database: NativeDatabase): void {
  if (database.getLastError() !== null) database.resume()
  database.flushSync(flushAtOnce)
  database.close()
}

export function getValue(reader: NativeReader, key: Uint8Array): Uint8Array | undefined {
  try {
    return reader.getBinarySync(key)
  } catch (error) {
    throw storeError(error)
  }
}

export function scanRange(reader: NativeReader, range: KeyRange, limit: number): KeyValue[] {
  const options = { start: range.start, end: range.end, limit, ...plainReadAhead }
  return withStoreErrors(() => [...reader.getRange(options)])
}

export function withStoreErrors<T>(action: () => T): T {
  try {
    return action()
  } catch (error) {
    throw storeError(error)
  }
}

/** Gives an error of RocksDB the `code` that Node would give it, if its cause is the machine rather than the data. */
export function storeError(thrown: unknown): Error {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown))
  const code = codeByText.find(([text]) => text.test(error.message))?.[1]
  return code === undefined
    ? error
    : Object.assign(new Error(error.message, { cause: error }), { code })
}
