/**
 * Sends and receives the files of a store in place of a snapshot.
 *
 * 1. The files are exported between two writes of the store, and the tree's unwritten changes are captured before the next write begins.
 *    The image is therefore the tree at its last zxid, exactly as a snapshot opened at that moment would be.
 * 2. After a transfer of files has failed, this server accepts none until it has installed a snapshot. A sender with a damaged file then
 *    has to read that file itself, which makes it find the damage.
 */
import type { StateImage } from '@quorate/consensus/engine/engine-ports'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { asError } from '@quorate/log/log-error'
import {
  type OpenStore,
  storeFailed,
  type StoreLocation,
} from '@quorate/log/recovery/stored/open-store'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { storedFormatVersion } from '@quorate/tree/stored/format/tree-record'
import type { ExportedFiles } from '@quorate/tree/stored/ports/key-value-store'
import type { DiskLedgerOptions } from '../../disk-ledger-options.ts'
import type { StoreFlusher } from '../store-flusher.ts'
import { FileImage } from './file-image.ts'
import { FileSpool } from './file-spool.ts'

export interface FileTransferHost {
  /** Undefined unless the store is open. */
  source(): { readonly open: OpenStore; readonly flusher: StoreFlusher } | undefined
  failed(error: Error): void
}

export class FileTransfers {
  /** Whether this server asks its peers for files. */
  isAccepting = true
  readonly #options: DiskLedgerOptions & StoreLocation
  readonly #host: FileTransferHost
  readonly #format: string
  #imageCount = 0

  constructor(options: DiskLedgerOptions & StoreLocation, host: FileTransferHost) {
    this.#options = options
    this.#host = host
    this.#format = `${options.store.directory.fileFormat}, store version ${storedFormatVersion}`
  }

  get isSending(): boolean {
    return this.#imageCount > 0
  }

  newSpool(zxid: Zxid): FileSpool {
    const refused = (): void => void (this.isAccepting = false)
    return new FileSpool({ location: this.#options, format: this.#format, zxid, refused })
  }

  /** @param openSnapshot called instead of `ready` if the files cannot be exported */
  openImage(ready: (image: StateImage) => void, openSnapshot: () => Appointment): Appointment {
    const source = this.#host.source()
    if (source === undefined) return openSnapshot()
    const { open, flusher } = source
    let isCancelled = false
    let snapshot: Appointment | undefined
    const exported = (error: Error | undefined, files: ExportedFiles | undefined): void => {
      if (isCancelled || this.#host.source()?.open !== open) return files?.close()
      if (files !== undefined) return ready(this.#imageOf(open, files))
      const message = `Cannot export the files of the store (${error?.message}). Sending a snapshot instead.`
      this.#options.report({ level: 'warn', code: 'STORE_COPY_FAILED', message })
      snapshot = openSnapshot()
    }
    flusher.betweenWrites((resume) => {
      if (isCancelled) return resume()
      open.store.exportFiles((error, files) => {
        try {
          exported(error, files)
        } catch (thrown) {
          // This callback has no caller that would handle a failed read of the store.
          if (open.storage.failure === undefined) throw thrown
          this.#host.failed(storeFailed('read', asError(thrown)))
        }
        resume()
      })
    })
    return {
      cancel() {
        isCancelled = true
        snapshot?.cancel()
      },
    }
  }

  #imageOf({ tree, storage }: OpenStore, files: ExportedFiles): FileImage {
    this.#options.imageOpening()
    this.#imageCount++
    return new FileImage({
      format: this.#format,
      files,
      storedZxid: storage.storedZxid,
      batches: storage.unstoredBatches(),
      zxid: tree.lastZxid,
      closed: () => void this.#imageCount--,
    })
  }
}
