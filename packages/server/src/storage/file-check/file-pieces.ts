/** Reads a file in paced pieces on the thread pool, bypassing the page cache where the file system allows it. */
import { constants, open } from 'node:fs/promises'
import { inPoolShare } from '../../disk/pool-shares.ts'
import type { CheckPacer } from './check-pacer.ts'

/** Each piece is valid until the next one is asked for. */
export type Pieces = AsyncGenerator<Uint8Array, void>

/** A multiple of every block size, as direct I/O requires. */
const pieceBytes = 262_144
/** The most that one piece is charged, because the time until the next may include other work of the event loop. */
const pieceCpuMsMax = 2
/** An estimate for the system call and the change of threads. */
const readCpuMs = 0.2

export async function* piecesOf(path: string, pacer: CheckPacer): Pieces {
  // A resizable buffer has its own pages, so it is page-aligned.
  const pages = new ArrayBuffer(pieceBytes, { maxByteLength: pieceBytes })
  const buffer = new Uint8Array(pages, 0, pieceBytes)
  const start = async (flags: number) => {
    const file = await open(path, flags)
    try {
      return { file, first: await file.read(buffer, 0, pieceBytes, 0) }
    } catch (error) {
      await file.close()
      throw error
    }
  }
  const { O_RDONLY, O_DIRECT } = constants
  const { file, first } = await inPoolShare(() =>
    start(O_RDONLY | O_DIRECT).catch(() => start(O_RDONLY)),
  )
  try {
    for (let position = pieceBytes, bytes = first.bytesRead; bytes > 0; position += pieceBytes) {
      const startMs = performance.now()
      yield buffer.subarray(0, bytes)
      pacer.spent({
        bytes,
        cpuMs: Math.min(performance.now() - startMs, pieceCpuMsMax) + readCpuMs,
      })
      if (bytes < pieceBytes) return
      await pacer.beforeRead()
      bytes = (await inPoolShare(() => file.read(buffer, 0, pieceBytes, position))).bytesRead
    }
  } finally {
    await inPoolShare(() => file.close())
  }
}

/** Gives access to fields that span pieces. */
export class PieceWindow {
  bytes: Buffer = Buffer.alloc(0)
  position = 0
  readonly #pieces: Pieces

  constructor(pieces: Pieces) {
    this.#pieces = pieces
  }

  get available(): number {
    return this.bytes.length - this.position
  }

  /** Buffers `length` bytes at {@link position}. False if the file ends first. */
  async fill(length: number): Promise<boolean> {
    while (this.available < length) {
      const next = await this.#pieces.next()
      if (next.done === true) return false
      this.bytes = Buffer.concat([this.bytes.subarray(this.position), next.value])
      this.position = 0
    }
    return true
  }
}
