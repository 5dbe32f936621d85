/**
 * The disk operations that the log package needs. The server's driver implements them on real files. `MemoryDisk` implements them in
 * memory, and can simulate lost writes, torn writes and bit flips.
 *
 * Paths use '/'. A method that fails throws (or passes to `done`) an Error with the platform's `code`, such as ENOSPC.
 */
export interface Disk {
  /** Opens an existing file for reading; ENOENT when there is none. */
  openForRead(path: string): DiskFile
  /** Opens for reading and writing; creates the file when there is none, and empties it when `truncate`. */
  openForWrite(path: string, options: WriteOptions): DiskFile
  /** Names in a directory, in no order; empty when the directory does not exist. */
  list(directory: string): readonly string[]
  /**
   * Creates the directory and its parents, and makes each new directory entry durable before it returns. If a crash lost the entry, even
   * the fsynced files in that directory would be lost.
   */
  makeDirectory(path: string): void
  /** Atomically renames `from` to `to`, replacing any existing file. Durable only after {@link syncNames}. */
  rename(from: string, to: string): void
  remove(path: string): void
  /** Fsyncs the directory, making creations, renames and removals in it durable. May call `done` before it returns. */
  syncNames(directory: string, done: Done): void
  /** Without it, a server that is serving makes these calls with the methods above, which block. */
  readonly background?: DiskBackground | undefined
}

export interface DiskBackground {
  /** Calls `done` after it has returned. Calls may overtake each other. */
  call(call: DiskCall, done: Reply<unknown>): void
  /** Calls `done`, possibly at once, when no call is in flight, including those on the files that were opened here. */
  whenIdle(done: () => void): void
}

/** `makeDirectory` need not create parents. */
export type DiskCall =
  | readonly [name: 'list', directory: string]
  | readonly [name: 'size', path: string]
  | readonly [name: 'read', path: string, position: number, length: number]
  | readonly [name: 'openForWrite', path: string, options: WriteOptions]
  | readonly [name: 'makeDirectory', path: string]
  | readonly [name: 'rename', from: string, to: string]
  | readonly [name: 'remove', path: string]

export interface DiskCallResults {
  list: readonly string[]
  size: number
  read: Uint8Array
  /** None of its methods blocks. */
  openForWrite: WritableFile
  makeDirectory: void
  rename: void
  remove: void
}

export type WritableFile = Pick<DiskFile, 'write' | 'sync' | 'close'>

/** Like {@link Done}, with the result on success. */
export type Reply<T> = (error?: Error, result?: T) => void

export interface WriteOptions {
  readonly truncate: boolean
  /**
   * A hint that lets the disk write records directly from their source. The caller guarantees:
   *
   * 1. The file is new, is not read through this handle, and may end in extra zeros.
   * 2. Only `preallocatedZeros` (preallocation.ts) are overwritten or truncated.
   * 3. Each write of records is fsynced before the next one, and its source does not change until then.
   * 4. That source comes from `reservePages` (pages.ts), and the records have the same offset in a block there as in the file. The disk may
   *    overwrite the start of their first block and, if they end within a block, everything after them.
   */
  readonly isSyncedLog?: boolean
}

export interface DiskFile {
  size(): number
  /** Reads up to `end - start` bytes from `position` and returns how many were read; fewer only at the end of the file. */
  read(target: Uint8Array, start: number, end: number, position: number): number
  /** A hint that a {@link read} of exactly this range follows. */
  willRead?(range: { readonly position: number; readonly length: number }): void
  /**
   * Writes all of `source[start, end)` at `position`, extending the file if needed, and then calls `done`, possibly before it returns.
   * `source` must not change until then. The data is not durable until a `sync`.
   */
  write(source: Uint8Array, start: number, end: number, position: number, done: Done): void
  /** Makes all completed writes durable (data and length), then calls `done`, maybe before it returns. */
  sync(done: Done): void
  truncate(size: number): void
  close(): void
}

/** Called once, with the error on failure and with no argument on success. */
export type Done = (error?: Error) => void
