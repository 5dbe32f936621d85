/** The entries of a store in memory as one file: {buffer key · buffer value} × any number. */
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import {
  type ExportedFiles,
  type FilePiece,
  keyLengthMax,
  type KeyValueStore,
  type StoreDone,
  WriteBatch,
} from './key-value-store.ts'
import { SortedEntries } from './sorted-entries.ts'
import type { ImportedFiles } from './store-directory.ts'

/** Performs an asynchronous operation and reports what it throws to `done`. */
interface FileMedium {
  run(operation: 'readFile' | 'writeFile' | 'create', effect: () => void, done: StoreDone): void
}

const name = 'entries'
const pieceBytes = 16_384

export function exportEntries(entries: SortedEntries, medium: FileMedium): ExportedFiles {
  const writer = new JuteWriter()
  const all = { start: Uint8Array.of(0), end: new Uint8Array(keyLengthMax + 1).fill(0xff) }
  for (const { key, value } of entries.scan(all, Infinity)) {
    writer.writeBuffer(key)
    writer.writeBuffer(value)
  }
  const file = writer.written()
  let position = 0
  const next = (): FilePiece | undefined => {
    if (position >= file.length) return undefined
    const bytes = file.subarray(position, position + pieceBytes)
    position += bytes.length
    return { name, sizeBytes: file.length, position: position - bytes.length, bytes }
  }
  return {
    read: (done) =>
      medium.run(
        'readFile',
        () => {},
        (error) => done(error, error ? undefined : next()),
      ),
    close() {},
  }
}

export function importEntries(
  medium: FileMedium,
  openStore: (entries: SortedEntries) => KeyValueStore,
): ImportedFiles {
  const pieces: Uint8Array[] = []
  return {
    write(piece, done) {
      pieces.push(new Uint8Array(piece.bytes))
      medium.run('writeFile', () => requireKnown(piece), done)
    },
    open(done) {
      let store: KeyValueStore | undefined
      const open = (): void => void (store = openStore(entriesIn(concatBytes(pieces.splice(0)))))
      medium.run('create', open, (error) => done(error, store))
    },
    discard() {},
  }
}

function requireKnown(piece: FilePiece): void {
  if (piece.name !== name) throw new Error(`A store has no file named "${piece.name}".`)
}

function entriesIn(file: Uint8Array): SortedEntries {
  const reader = new JuteReader(file, 0, file.length, { lengthMax: file.length })
  const batch = new WriteBatch()
  while (reader.remaining > 0) batch.put(reader.readBuffer()!, reader.readBuffer()!)
  return new SortedEntries().with(batch)
}
