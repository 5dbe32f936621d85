/** File calls that do not block the caller, on a disk that offers them. On any other disk they complete at once. */
import { asError } from '../log-error.ts'
import type { Disk, DiskCall, DiskCallResults, Reply } from './disk.ts'
import { readFile } from './read-file.ts'

export function inBackground<Call extends DiskCall>(
  disk: Disk,
  call: Call,
  done: Reply<DiskCallResults[Call[0]]>,
): void {
  if (disk.background === undefined) callBlocking(disk, call, done as Reply<unknown>)
  else disk.background.call(call, done as Reply<unknown>)
}

/** Calls `done`, possibly at once, when nothing runs in the disk's background. */
export function whenDiskIdle({ background }: Disk, done: () => void): void {
  if (background === undefined) done()
  else background.whenIdle(done)
}

export function callBlocking(disk: Disk, call: DiskCall, done: Reply<unknown>): void {
  let result: unknown
  try {
    result = resultOf(disk, call)
  } catch (error) {
    return done(asError(error))
  }
  done(undefined, result)
}

function resultOf(disk: Disk, call: DiskCall): unknown {
  switch (call[0]) {
    case 'size':
      return readFile(disk, call[1], (file) => file.size())
    case 'read': {
      const [, path, position, length] = call
      const bytes = new Uint8Array(length)
      return readFile(disk, path, (file) =>
        bytes.subarray(0, file.read(bytes, 0, length, position)),
      )
    }
    case 'openForWrite':
      return disk.openForWrite(call[1], call[2])
    case 'rename':
      return disk.rename(call[1], call[2])
    default:
      return disk[call[0]](call[1])
  }
}

/** Implements `whenIdle` for a disk's background. */
export class CallsInFlight {
  #count = 0
  readonly #waiters: (() => void)[] = []

  /** Counts a call until the returned function has run, so a call that `done` starts keeps the disk busy. */
  track<T>(done: Reply<T>): Reply<T> {
    this.#count++
    return (error, result) => {
      try {
        done(error, result)
      } finally {
        this.#count--
        this.#wake()
      }
    }
  }

  whenIdle(done: () => void): void {
    this.#waiters.push(done)
    this.#wake()
  }

  #wake(): void {
    while (this.#count === 0 && this.#waiters.length > 0) this.#waiters.shift()!()
  }
}

export function replyOf<T>(start: (done: Reply<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    start((error, result) => (error === undefined ? resolve(result as T) : reject(error))),
  )
}
