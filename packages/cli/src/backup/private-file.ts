/** An output file that only its owner can read. It is moved to its final path once complete and durable, and never replaces a file. */
import { randomBytes } from 'node:crypto'
import {
  closeSync,
  existsSync,
  fsyncSync,
  linkSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { reasonOf } from '@quorate/data-tools/reporting'
import { rethrow } from '@quorate/log/disk/steps'
import { syncNames } from '@quorate/server/disk/durable-directory'
import { cleanUpOnSignal } from '../terminal/signals.ts'
import { DataToolError } from './data-tool-error.ts'

export class PrivateFile {
  /** The temporary name. */
  readonly path: string
  /** Removes the temporary name. Call it once. */
  readonly close: () => void
  readonly #directory: string
  readonly #descriptor: number
  #isOpen = true

  /** @throws DataToolError, as do all methods */
  constructor(directory: string) {
    this.#directory = directory
    this.path = join(directory, `.quorate-${randomBytes(6).toString('hex')}.partial`)
    this.#descriptor = this.#writing(() => openSync(this.path, 'wx', 0o600))
    this.close = cleanUpOnSignal(() => {
      if (this.#isOpen) closeSync(this.#descriptor)
      rmSync(this.path, { force: true })
    })
  }

  /** A file in the directory of `path`, which must not exist. */
  static beside(path: string): PrivateFile {
    if (existsSync(path)) throw exists(path)
    return new PrivateFile(dirname(path))
  }

  write(data: Uint8Array | string): void {
    this.#writing(() => writeFileSync(this.#descriptor, data))
  }

  /** Ends the writing. A mount of an object store shows a file's content, or reports a failed upload, only when the file is closed. */
  finish(): void {
    if (!this.#isOpen) return
    this.#writing(() => {
      fsyncSync(this.#descriptor)
      this.#isOpen = false
      closeSync(this.#descriptor)
    })
  }

  publish(path: string): void {
    this.finish()
    this.#writing(() => {
      try {
        linkSync(this.path, path)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'EEXIST' || existsSync(path))
          throw exists(path)
        // Some file systems have no hard links.
        renameSync(this.path, path)
      }
      syncNames(this.#directory, 'blocking', rethrow)
    })
  }

  #writing<T>(work: () => T): T {
    try {
      return work()
    } catch (cause) {
      if (cause instanceof DataToolError) throw cause
      const remedy = this.#directory === tmpdir() ? ' TMPDIR chooses the temporary directory.' : ''
      throw new DataToolError(
        'OUTPUT_UNWRITABLE',
        `Cannot write a file in ${this.#directory}: ${reasonOf(cause)}.${remedy}`,
        cause,
      )
    }
  }
}

export function exists(path: string): DataToolError {
  return new DataToolError('OUTPUT_EXISTS', `${path} exists already. Choose another name.`)
}
