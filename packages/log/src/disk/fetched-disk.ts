/**
 * Lets code that reads files synchronously run without blocking. It reads from a view of the disk, on which a call throws until its result
 * has been fetched in the background. The code is repeated until it misses nothing.
 *
 * 1. The code must have no effect before its last read, or else be able to continue after an exception from a read.
 * 2. It may catch those exceptions. Its result is then discarded, and everything that it missed is fetched together.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { asError } from '../log-error.ts'
import { inBackground } from './background.ts'
import type { Disk, DiskCall, DiskCallResults, DiskFile, Reply } from './disk.ts'

type ReadCall = DiskCall & { readonly 0: 'list' | 'size' | 'read' }

/** The sizes of thousands of files must not queue up ahead of the disk's other work. */
const callsInFlightMax = 8
const notFetched = new Error('the result of this file call has not been fetched yet')

function readOnly(): never {
  throw new Error('a fetched view of a disk is read-only')
}

export class FetchedDisk implements Disk {
  readonly openForWrite: () => never = readOnly
  readonly makeDirectory: () => never = readOnly
  readonly rename: () => never = readOnly
  readonly remove: () => never = readOnly
  readonly syncNames: () => never = readOnly
  readonly #disk: Disk
  readonly #resultByKey = new Map<string, unknown>()
  readonly #missedByKey = new Map<string, ReadCall>()
  #awaited: ((done: () => void) => void) | undefined
  #unusedKeys: Set<string> | undefined

  constructor(disk: Disk) {
    this.#disk = disk
  }

  get hasMissed(): boolean {
    return this.#missedByKey.size > 0 || this.#awaited !== undefined
  }

  /** Misses, and makes the next {@link fetch} wait for this too. */
  waitFor(awaited: (done: () => void) => void): never {
    this.#awaited = awaited
    throw notFetched
  }

  /** @returns 'missed' if `read` has to be repeated after a {@link fetch} */
  attempt<T>(read: () => T): T | 'missed' {
    try {
      const result = read()
      return this.hasMissed ? 'missed' : result
    } catch (error) {
      if (this.hasMissed) return 'missed'
      throw error
    }
  }

  /** Counts as a miss unless the call's result is at hand. */
  prefetch(call: ReadCall): void {
    const key = call.join(' ')
    this.#unusedKeys?.delete(key)
    if (this.#disk.background !== undefined && !this.#resultByKey.has(key))
      this.#missedByKey.set(key, call)
  }

  fetch(done: () => void): void {
    assertInvariant(this.hasMissed, 'only missed results are fetched')
    if (this.#awaited !== undefined)
      return this.#awaited(() => {
        this.#awaited = undefined
        if (this.hasMissed) this.fetch(done)
        else done()
      })
    const waiting = [...this.#missedByKey].toReversed()
    const fetchNext = (): void => {
      if (waiting.length === 0) return
      const [key, call] = waiting.pop()!
      inBackground(this.#disk, call, (error, result) => {
        this.#resultByKey.set(key, error ?? result)
        this.#missedByKey.delete(key)
        if (this.hasMissed) fetchNext()
        else done()
      })
    }
    for (let count = 0; count < callsInFlightMax; count++) fetchNext()
  }

  /** Frees the bytes that have not been asked for since the previous call, so that code which advances through a file keeps few. */
  forgetUnused(): void {
    for (const key of this.#unusedKeys ?? [])
      if (this.#resultByKey.get(key) instanceof Uint8Array) this.#resultByKey.delete(key)
    this.#unusedKeys = new Set(this.#resultByKey.keys())
  }

  /** Makes the view fetch this directory and its files again. */
  forget(directory: string): void {
    for (const key of this.#resultByKey.keys())
      if (key.startsWith(directory, key.indexOf(' ') + 1)) this.#resultByKey.delete(key)
  }

  list(directory: string): readonly string[] {
    if (this.#disk.background === undefined) return this.#disk.list(directory)
    return this.#resultOf(['list', directory])
  }

  openForRead(path: string): DiskFile {
    if (this.#disk.background === undefined) return this.#disk.openForRead(path)
    return {
      size: () => this.#resultOf(['size', path]),
      read: (target, start, end, position) => {
        const bytes = this.#resultOf(['read', path, position, end - start])
        target.set(bytes, start)
        return bytes.length
      },
      willRead: ({ position, length }) => this.prefetch(['read', path, position, length]),
      write: readOnly,
      sync: readOnly,
      truncate: readOnly,
      close() {},
    }
  }

  #resultOf<Call extends ReadCall>(call: Call): DiskCallResults[Call[0]] {
    this.prefetch(call)
    const result = this.#resultByKey.get(call.join(' '))
    if (result instanceof Error) throw result
    if (result !== undefined) return result as DiskCallResults[Call[0]]
    throw notFetched
  }
}

/** Passes the result or the exception of `read` to `done`. */
export function whenRead<T>(disk: Disk, read: (view: FetchedDisk) => T, done: Reply<T>): void {
  const view = new FetchedDisk(disk)
  const attempt = (): void => {
    let result: T | 'missed'
    try {
      result = view.attempt(() => read(view))
    } catch (error) {
      return done(asError(error))
    }
    if (result !== 'missed') return done(undefined, result)
    view.forgetUnused()
    view.fetch(attempt)
  }
  attempt()
}
