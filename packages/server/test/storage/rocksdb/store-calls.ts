/** Promises and text keys for tests of the store ports. */
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type {
  ExportedFiles,
  FilePiece,
  KeyValueReader,
  KeyValueStore,
  StoreDone,
} from '@quorate/tree/stored/ports/key-value-store'
import type { StoreDirectory } from '@quorate/tree/stored/ports/store-directory'
import { WriteBatch } from '@quorate/tree/stored/ports/write-batch'
import { RocksDirectory } from '../../../src/storage/rocksdb/rocks-directory.ts'

export type Entries = Readonly<Record<string, string | undefined>>

export const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'))

export const textOf = (value: Uint8Array | undefined): string | undefined =>
  value && Buffer.from(value).toString('latin1')

export function finished(start: (done: StoreDone) => void): Promise<void> {
  return new Promise((resolve, reject) => start((error) => (error ? reject(error) : resolve())))
}

export function write(store: KeyValueStore, entries: Entries, isDurable = true): Promise<void> {
  const batch = new WriteBatch()
  for (const [key, value] of Object.entries(entries)) {
    if (value === undefined) batch.delete(bytes(key))
    else batch.put(bytes(key), bytes(value))
  }
  return finished((done) => store.write(batch, { isDurable }, done))
}

export function prefetch(store: KeyValueStore, keys: readonly string[]): Promise<unknown[]> {
  return new Promise((resolve, reject) =>
    store.prefetch(keys.map(bytes), (error, values) =>
      error ? reject(error) : resolve(values.map(textOf)),
    ),
  )
}

export function contents(reader: KeyValueReader): Entries {
  const entries = reader.scan({ start: bytes('\0'), end: bytes('\xff\xff') }, 1_000_000)
  return Object.fromEntries(entries.map(({ key, value }) => [textOf(key)!, textOf(value)]))
}

export function manyEntries(count: number, value: string): Entries {
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [`key${index}`, value]))
}

export async function install(directory: StoreDirectory, entries: Entries): Promise<KeyValueStore> {
  const store = directory.create()
  await write(store, entries)
  await finished((done) => directory.replace(store, done))
  return store
}

function resultOf<T>(
  start: (done: (error: Error | undefined, result?: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) =>
    start((error, result) => (error ? reject(error) : resolve(result!))),
  )
}

export async function exportPieces(store: KeyValueStore): Promise<FilePiece[]> {
  const files = await resultOf<ExportedFiles>((done) => store.exportFiles(done))
  store.close()
  const pieces: FilePiece[] = []
  for (let piece; (piece = await resultOf<FilePiece | undefined>((done) => files.read(done)));)
    pieces.push({ ...piece, bytes: piece.bytes.slice() })
  files.close()
  return pieces
}

export async function importPieces(
  directory: StoreDirectory,
  pieces: readonly FilePiece[],
): Promise<KeyValueStore> {
  const files = directory.importFiles()
  try {
    await Promise.all(pieces.map((piece) => finished((done) => files.write(piece, done))))
    return await resultOf<KeyValueStore>((done) => files.open(done))
  } finally {
    files.discard()
  }
}

export function temporaryRocks(t: TestContext): { dataDir: string; directory: RocksDirectory } {
  const dataDir = mkdtempSync(join(tmpdir(), 'quorate-rocks-'))
  const directory = new RocksDirectory({ dataDir, budgetBytes: 8 * 1_048_576 })
  t.after(async () => {
    directory.close()
    await rm(dataDir, { recursive: true, force: true, maxRetries: 5 })
  })
  return { dataDir, directory }
}
