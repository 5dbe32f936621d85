/** Loads the optional RocksDB binding. Its used part is declared here, so that Quorate compiles without it. */
import { createRequire } from 'node:module'
import { ExitCode, ServerError } from '../../lifecycle/server-error.ts'

export const bindingName = '@harperfast/rocksdb-js'
export const bindingVersion = '2.15.0'

type Values = readonly (Uint8Array | undefined)[]

export interface NativeReader {
  getBinarySync(key: Uint8Array): Uint8Array | undefined
  getRange(options: {
    readonly start: Uint8Array
    readonly end: Uint8Array
    readonly limit: number
  }): Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>
}

export interface NativeTransaction extends NativeReader {
  putSync(key: Uint8Array, value: Uint8Array): void
  removeSync(key: Uint8Array): void
  commit(): Promise<unknown>
  abort(): void
}

export interface NativeDatabase extends NativeReader {
  readonly store: unknown
  /** Returns at once if all keys are in RocksDB's memory. */
  getManyBinary(keys: readonly Uint8Array[]): Values | Promise<Values>
  flush(): Promise<void>
  flushSync(): void
  createCheckpoint(path: string): Promise<void>
  getDBIntProperty(name: string): number | undefined
  isWriteStalled(): boolean
  getLastError(): Error | null
  resume(): void
  close(): void
  destroy(): void
}

export interface Binding {
  readonly RocksDatabase: {
    open(path: string, options: Readonly<Record<string, unknown>>): NativeDatabase
    config(options: Readonly<Record<string, unknown>>): void
  }
  readonly Transaction: new (
    store: unknown,
    options: { readonly disableSnapshot: boolean },
  ) => NativeTransaction
}

let loaded: Binding | undefined

/** @throws ServerError STORAGE_UNAVAILABLE, with the command that installs the binding */
export function loadBinding(): Binding {
  try {
    return (loaded ??= createRequire(import.meta.url)(bindingName) as Binding)
  } catch (cause) {
    const reason = (cause as Error).message.split('\n', 1)[0]
    throw new ServerError(
      'STORAGE_UNAVAILABLE',
      ExitCode.invalidInvocation,
      `RocksDB storage needs the optional package ${bindingName}, which cannot be loaded (${reason}). Run "npm install --include=optional ${bindingName}@${bindingVersion}" where Quorate is installed. npm must run on Node 22.18 or later, or it skips the package.`,
      { cause },
    )
  }
}
