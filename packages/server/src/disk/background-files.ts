/**
 * The file calls that no request waits for, on Node's thread pool.
 *
 * 1. Only a few run at once, so a stalled volume cannot take the threads that the transaction log needs.
 * 2. The calls on one file run in order. Adjacent writes share a system call, because each call takes an event-loop iteration.
 */
import * as fs from 'node:fs'
import { mkdir, readdir, rename, stat, unlink } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { promisify } from 'node:util'
import type {
  Disk,
  DiskBackground,
  DiskCall,
  DiskCallResults,
  Done,
  Reply,
  WritableFile,
} from '@quorate/log/disk/disk'
import { CallsInFlight, inBackground, replyOf } from '@quorate/log/disk/background'
import { whenRead } from '@quorate/log/disk/fetched-disk'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { reserveDescriptors, withDescriptor } from '../network/descriptor-reserve.ts'
import { isDirectorySyncUnsupported } from './durable-directory.ts'
import { inPoolShare } from './pool-shares.ts'
import { dataDirectoryMode, dataFileMode } from './file-modes.ts'

const { O_RDONLY, O_WRONLY, O_CREAT, O_TRUNC } = fs.constants

/** It stays readable when it is removed. */
export interface ReadableFile {
  /** Returns fewer bytes only at the end of the file. */
  read(range: { readonly position: number; readonly length: number }): Promise<Uint8Array>
  close(): void
}

export function callInBackground<Call extends DiskCall>(
  disk: Disk,
  call: Call,
): Promise<DiskCallResults[Call[0]]> {
  return replyOf((done) => inBackground(disk, call, done))
}

/** See `FetchedDisk` for what `run` may do. */
export function readInBackground<T>(disk: Disk, run: (view: Disk) => T): Promise<T> {
  return replyOf((done) => whenRead(disk, run, done))
}

export async function openReadable(disk: Disk, path: string): Promise<ReadableFile> {
  if (disk.background instanceof BackgroundFiles)
    return new BackgroundFile(await inPoolShare(() => open(path, O_RDONLY)), disk.background)
  const file = disk.openForRead(path)
  return {
    async read({ position, length }) {
      const bytes = new Uint8Array(length)
      return setImmediate(bytes.subarray(0, file.read(bytes, 0, length, position)))
    },
    close: () => file.close(),
  }
}

/** An exception from `done` is uncaught, as in any other I/O callback. */
export function replyWith<T>(work: Promise<T>, done: Reply<T>): void {
  work.then(
    (result) => process.nextTick(done, undefined, result),
    (error) => process.nextTick(done, error),
  )
}

export class BackgroundFiles implements DiskBackground {
  readonly #calls = new CallsInFlight()

  call(call: DiskCall, done: Reply<unknown>): void {
    this.report(
      inPoolShare(() => this.#resultOf(call)),
      done,
    )
  }

  whenIdle(done: () => void): void {
    this.#calls.whenIdle(done)
  }

  syncNames(directory: string, done: Done): void {
    this.report(
      inPoolShare(() => syncNames(directory)),
      done,
    )
  }

  report(work: Promise<unknown>, done: Reply<unknown>): void {
    replyWith(work, this.#calls.track(done))
  }

  async #resultOf(call: DiskCall): Promise<unknown> {
    const path = call[1]
    switch (call[0]) {
      case 'list':
        return readdir(path)
          .catch(on('EMFILE', () => withDescriptor(() => fs.readdirSync(path))))
          .catch(on('ENOENT', () => []))
      case 'size':
        return (await stat(path)).size
      case 'read':
        return withFile(path, (descriptor) => read(descriptor, call[2], call[3]))
      case 'openForWrite':
        return new BackgroundFile(
          await open(path, O_WRONLY | O_CREAT | (call[2].truncate ? O_TRUNC : 0)),
          this,
        )
      case 'makeDirectory':
        return mkdir(path, dataDirectoryMode).then(
          () => syncNames(dirname(path)),
          on('EEXIST', () => {}),
        )
      case 'rename':
        return rename(path, call[2])
      default:
        call[0] satisfies 'remove'
        return unlink(path)
    }
  }
}

interface WriteBatch {
  readonly buffers: Uint8Array[]
  readonly written: Promise<unknown>
  end: number
}

class BackgroundFile implements ReadableFile, WritableFile {
  readonly #descriptor: number
  readonly #files: BackgroundFiles
  #last: Promise<unknown> = Promise.resolve()
  /** The last call, if it is a write that has not started. */
  #batch: WriteBatch | undefined
  #isClosed = false

  constructor(descriptor: number, files: BackgroundFiles) {
    this.#descriptor = descriptor
    this.#files = files
  }

  read({ position, length }: Parameters<ReadableFile['read']>[0]): Promise<Uint8Array> {
    return this.#append(() => read(this.#descriptor, position, length))
  }

  write(source: Uint8Array, start: number, end: number, position: number, done: Done): void {
    if (this.#batch?.end !== position) {
      const buffers: Uint8Array[] = []
      const written = this.#append(() => {
        if (this.#batch?.buffers === buffers) this.#batch = undefined
        return writeAll(this.#descriptor, buffers, position)
      })
      this.#batch = { buffers, written, end: position }
    }
    this.#batch.buffers.push(source.subarray(start, end))
    this.#batch.end += end - start
    this.#files.report(this.#batch.written, done)
  }

  sync(done: Done): void {
    this.#files.report(
      this.#append(() => promisify(fs.fdatasync)(this.#descriptor)),
      done,
    )
  }

  close(): void {
    this.#files.report(
      this.#append(() => close(this.#descriptor)),
      () => {},
    )
    this.#isClosed = true
  }

  #append<T>(run: () => Promise<T>): Promise<T> {
    assertInvariant(!this.#isClosed, 'a descriptor is not used after its file is closed')
    const start = (): Promise<T> => inPoolShare(run)
    this.#batch = undefined
    return (this.#last = this.#last.then(start, start))
  }
}

/** A handler for rejections with one error code. */
export function on<T>(code: string, handle: () => T): (error: NodeJS.ErrnoException) => T {
  return (error) => {
    if (error.code !== code) throw error
    return handle()
  }
}

/** A reserved descriptor can be taken only synchronously, or a new connection could get it first. */
function open(path: string, flags: number): Promise<number> {
  const fromReserve = (): number => withDescriptor(() => fs.openSync(path, flags, dataFileMode))
  return promisify(fs.open)(path, flags, dataFileMode).catch(on('EMFILE', fromReserve))
}

function close(descriptor: number): Promise<void> {
  return promisify(fs.close)(descriptor).finally(reserveDescriptors)
}

async function withFile<T>(path: string, use: (descriptor: number) => Promise<T>): Promise<T> {
  const descriptor = await open(path, O_RDONLY)
  return use(descriptor).finally(() => close(descriptor))
}

function syncNames(directory: string): Promise<void> {
  return withFile(directory, promisify(fs.fsync)).catch((error: unknown) => {
    if (!isDirectorySyncUnsupported(error)) throw error
  })
}

async function read(descriptor: number, position: number, length: number): Promise<Uint8Array> {
  const bytes = Buffer.allocUnsafeSlow(length)
  let at = 0
  while (at < length) {
    const { bytesRead } = await promisify(fs.read)(
      descriptor,
      bytes,
      at,
      length - at,
      position + at,
    )
    if (bytesRead === 0) break
    at += bytesRead
  }
  return bytes.subarray(0, at)
}

const writev = promisify(fs.writev)

async function writeAll(
  descriptor: number,
  buffers: Uint8Array[],
  position: number,
): Promise<void> {
  const { bytesWritten } = await writev(descriptor, buffers, position)
  if (bytesWritten === buffers.reduce((sum, { length }) => sum + length, 0)) return
  await writeAll(
    descriptor,
    [Buffer.concat(buffers).subarray(bytesWritten)],
    position + bytesWritten,
  )
}
