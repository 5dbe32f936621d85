/**
 * Turns the stream of file-stream.ts into a new store beside the current one.
 *
 * 1. Nothing of this server's ledger is touched, so every failure, even of the disk, only ends the transfer.
 * 2. The new store is handed over only after every block of it has passed its checksum. The stream's own checksums do not show damage
 *    that the files already had on the sender's disk.
 */
import type { Done } from '@quorate/log/disk/disk'
import { inSteps, type Step } from '@quorate/log/disk/steps'
import { asError, LogError } from '@quorate/log/log-error'
import { loadInSlices, type LoadPacing } from '@quorate/log/recovery/sliced-load'
import { OpenStore, type StoreLocation } from '@quorate/log/recovery/stored/open-store'
import { readAll } from '@quorate/log/recovery/stored/store-check'
import { assertInvariant, InvariantError } from '@quorate/protocol/platform/invariant'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { readTreeRecord } from '@quorate/tree/stored/format/tree-record'
import type { FilePiece, KeyValueStore } from '@quorate/tree/stored/ports/key-value-store'
import type { ImportedFiles } from '@quorate/tree/stored/ports/store-directory'
import { FileStreamParser, refuse, StoreCopyError } from './file-stream.ts'

export interface FileSpoolParts {
  readonly location: StoreLocation
  readonly format: string
  /** The zxid of the tree that the stream must yield. */
  readonly zxid: Zxid
  /** Called before an error is reported, but not if the transfer is aborted. */
  readonly refused: () => void
}

export class FileSpool {
  /** Bytes received but not yet written. */
  queuedBytes = 0
  /** Called when all queued bytes have been written. */
  onDrained: (() => void) | undefined
  readonly #parts: FileSpoolParts
  readonly #parser: FileStreamParser
  #files: ImportedFiles | undefined
  #store: KeyValueStore | undefined
  #writeCount = 0
  #writeError: Error | undefined
  #isPushing = false
  #isAborted = false

  constructor(parts: FileSpoolParts) {
    this.#parts = parts
    this.#parser = new FileStreamParser({
      format: parts.format,
      pieceReceived: (piece) => this.#write(piece),
    })
  }

  get isComplete(): boolean {
    return this.#parser.isComplete
  }

  /** Like `StateReceiver.push`. */
  push(bytes: Uint8Array, start: number, end: number): number {
    this.#isPushing = true
    try {
      if (this.#writeError !== undefined) throw this.#writeError
      return this.#parser.push(bytes, start, end)
    } catch (error) {
      throw this.#refusal(asError(error))
    } finally {
      this.#isPushing = false
    }
  }

  /** Opens and verifies the store of a complete stream, and makes it durable. The caller closes it. */
  load(pacing: LoadPacing, done: (result: OpenStore | Error) => void): void {
    const { location, zxid } = this.#parts
    const { changes, storedZxid } = this.#parser
    let result: OpenStore
    const verify: Step = (next) => {
      const store = this.#store!
      // RocksDB ignores a damaged end of its manifest, and then opens an earlier state.
      requireZxid('its files', readTreeRecord(store).zxid, storedZxid!)
      const place = { file: 'the received store', totalBytes: store.statistics().diskBytes }
      loadInSlices(readAll(store, place, pacing.loadSliceBytes), pacing, next)
    }
    const openTree: Step = (next) => {
      result = new OpenStore(this.#store!, location)
      requireZxid('its changes', result.tree.lastZxid, zxid)
      next()
    }
    inSteps(
      [
        (next) => this.#whenWritten(next),
        (next) => this.#openStore(next),
        verify,
        (next) => this.#store!.write(changes, { isDurable: true }, next),
        openTree,
      ],
      (error) => {
        if (!this.#isAborted) done(error === undefined ? result : this.#refusal(error))
      },
    )
  }

  /** Removes what was received. No callback follows. */
  abort(): void {
    this.#isAborted = true
    this.onDrained = undefined
    this.#store?.close()
    this.#files?.discard()
  }

  #write(piece: FilePiece): void {
    const { length } = piece.bytes
    this.#files ??= this.#parts.location.store.directory.importFiles()
    this.queuedBytes += length
    this.#writeCount++
    this.#files.write(piece, (error) => {
      this.queuedBytes -= length
      this.#writeError ??= error
      if (--this.#writeCount === 0 && !this.#isPushing) this.onDrained?.()
    })
  }

  #whenWritten(done: Done): void {
    this.onDrained = () => done(this.#writeError)
    if (this.#writeCount === 0) this.onDrained()
  }

  #openStore(done: Done): void {
    assertInvariant(this.queuedBytes === 0, 'received files are written before they are opened')
    if (this.#files === undefined) refuse('it has no files')
    this.#files.open((error, store) => {
      this.#store = store
      if (this.#isAborted) store?.close()
      else done(error)
    })
  }

  #refusal(error: Error): Error {
    if (error instanceof InvariantError) throw error
    this.abort()
    this.#parts.refused()
    const isExplained = error instanceof StoreCopyError || error instanceof LogError
    return isExplained ? error : new StoreCopyError(error.message, { cause: error })
  }
}

function requireZxid(what: string, found: Zxid, expected: Zxid): void {
  if (found !== expected)
    refuse(`${what} end at zxid 0x${formatZxid(found)}; expected 0x${formatZxid(expected)}`)
}
