/**
 * Reads and writes the files of a database that is copied to another server. The I/O runs on other threads, and bypasses the page cache
 * where the file system allows it, so that a copy neither blocks the event loop nor evicts the data that clients use.
 */
import { constants, fsync, openSync, read, write } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { promisify } from 'node:util'
import type { ExportedFiles, FilePiece } from '@quorate/tree/stored/ports/key-value-store'
import { syncDirectory } from '../../disk/durable-directory.ts'
import { closeDescriptor, withDescriptor } from '../../network/descriptor-reserve.ts'
import { isDatabaseFile, removeQuietly } from './store-files.ts'
import { dataFileMode } from '../../disk/file-modes.ts'

/** A multiple of every block size, as direct I/O requires. */
const pieceBytes = 1_048_576
/** The writes that run at the same time. The others wait. */
const laneCount = 3
const { O_CREAT, O_DIRECT, O_DSYNC, O_RDONLY, O_WRONLY } = constants
const readAt = promisify(read)
const writeAt = promisify(write)
const sync = promisify(fsync)

/** @param directory a temporary copy of a database, which closing the files removes */
export function exportedFiles(directory: string): ExportedFiles {
  const pieces = readPieces(directory)
  return {
    read(done) {
      const finish = (error?: Error, piece?: FilePiece): void => done(error, piece)
      void pieces.next().then(({ value }) => finish(undefined, value), finish)
    },
    close: () => void removeQuietly(directory),
  }
}

/** All pieces share one buffer. */
async function* readPieces(directory: string): AsyncGenerator<FilePiece, undefined> {
  const buffer = alignedBuffer()
  for (const name of (await readdir(directory)).filter(isDatabaseFile)) {
    const path = `${directory}/${name}`
    const { size: sizeBytes } = await stat(path)
    for (let position = 0; position === 0 || position < sizeBytes; position += pieceBytes) {
      const { bytesRead } = await directly(path, { flags: O_RDONLY, otherwise: 0 }, (file) =>
        readAt(file, buffer, 0, pieceBytes, position),
      )
      if (bytesRead !== Math.min(pieceBytes, sizeBytes - position))
        throw new Error(`${path} does not have its size of ${sizeBytes} bytes.`)
      yield { name, sizeBytes, position, bytes: buffer.subarray(0, bytesRead) }
    }
  }
}

export class PieceWriter {
  readonly #directory: string
  readonly #paths = new Set<string>()
  readonly #freeBuffers: Uint8Array[] = []
  readonly #lanes: Promise<unknown>[] = Array.from({ length: laneCount }, () => Promise.resolve())

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Copies the piece before it returns. */
  async write({ name, position, bytes }: FilePiece): Promise<void> {
    if (!isDatabaseFile(name)) throw new Error(`A database has no file named "${name}".`)
    const path = `${this.#directory}/${name}`
    this.#paths.add(path)
    const isWhole = bytes.length === pieceBytes
    const copy = isWhole
      ? (this.#freeBuffers.pop() ?? alignedBuffer())
      : new Uint8Array(bytes.length)
    copy.set(bytes)
    const writeAll = async (file: number): Promise<void> => {
      for (let at = 0; at < copy.length;)
        at += (await writeAt(file, copy, at, copy.length - at, position + at)).bytesWritten
    }
    // O_DSYNC keeps dirty pages from accumulating.
    const flags = O_WRONLY | O_CREAT
    const written = this.#lanes
      .shift()!
      .then(() =>
        isWhole
          ? directly(path, { flags, otherwise: O_DSYNC }, writeAll)
          : withFile(path, flags | O_DSYNC, writeAll),
      )
    this.#lanes.push(written.catch(() => {}))
    await written
    if (isWhole) this.#freeBuffers.push(copy)
  }

  async whenIdle(): Promise<void> {
    await Promise.all(this.#lanes)
  }

  /** Makes the files and their names durable. */
  async sync(): Promise<void> {
    for (const path of this.#paths) await withFile(path, O_WRONLY, sync)
    await syncDirectory(this.#directory)
  }
}

/** A resizable buffer has its own pages, so it is page-aligned. */
function alignedBuffer(): Uint8Array {
  return new Uint8Array(new ArrayBuffer(pieceBytes, { maxByteLength: pieceBytes }), 0, pieceBytes)
}

/** Uses the file with O_DIRECT or, where that is refused, with the flags `otherwise`. */
async function directly<T>(
  path: string,
  { flags, otherwise }: { readonly flags: number; readonly otherwise: number },
  use: (descriptor: number) => Promise<T>,
): Promise<T> {
  try {
    if (process.platform === 'linux') return await withFile(path, flags | O_DIRECT, use)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error
  }
  return await withFile(path, flags | otherwise, use)
}

async function withFile<T>(
  path: string,
  flags: number,
  use: (descriptor: number) => Promise<T>,
): Promise<T> {
  const descriptor = withDescriptor(() => openSync(path, flags, dataFileMode))
  try {
    return await use(descriptor)
  } finally {
    closeDescriptor(descriptor)
  }
}
