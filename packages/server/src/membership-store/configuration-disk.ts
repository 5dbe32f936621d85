/** The files of a configuration on disk. */
import {
  fchmodSync,
  fstatSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { closing, type Done, handOver, inSteps } from '@quorate/log'
import { closeDescriptor, withDescriptor } from '../network/descriptor-reserve.ts'
import { syncNames } from '../disk/durable-directory.ts'
import { syncDescriptor, type SyncMode } from '../disk/sync-mode.ts'

/** What a {@link FileMembershipStore} needs of a disk. A change is durable when `done` is called, maybe before the call returns. */
export interface ConfigurationDisk {
  /** Undefined: there is no such file. */
  read(path: string): Uint8Array | undefined
  /** Makes the file, or puts another in its place: after a failure at any moment there is the old one or the new one. */
  replace(path: string, bytes: Uint8Array, done: Done): void
  /** A file that isn't there is no failure. */
  remove(path: string, done: Done): void
}

export class NodeConfigurationDisk implements ConfigurationDisk {
  readonly #mode: SyncMode

  constructor(mode: SyncMode) {
    this.#mode = mode
  }

  read(path: string): Uint8Array | undefined {
    try {
      return withDescriptor(() => readFileSync(path))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      throw error
    }
  }

  replace(path: string, bytes: Uint8Array, done: Done): void {
    const temporary = `${path}.tmp`
    const write = (written: Done): void => {
      const descriptor = withDescriptor(() => openSync(temporary, 'w', 0o644))
      const file = { close: () => closeDescriptor(descriptor) }
      handOver(
        (synced) => {
          // A backup takes the mode of its original, which may contain passwords.
          copyPermissions(path.replace(/\.bak$/, ''), descriptor)
          writeFileSync(descriptor, bytes)
          syncDescriptor(descriptor, this.#mode, synced)
        },
        closing(file, written),
      )
    }
    const rename = (renamed: Done): void => {
      renameSync(temporary, path)
      syncNames(dirname(path), this.#mode, renamed)
    }
    inSteps([write, rename], done)
  }

  remove(path: string, done: Done): void {
    handOver((removed) => {
      if (statSync(path, { throwIfNoEntry: false }) === undefined) return removed()
      rmSync(path)
      syncNames(dirname(path), this.#mode, removed)
    }, done)
  }
}

/** For tools, which have nobody else to hear: every change is done when the call returns. */
export const blockingConfigurationDisk: ConfigurationDisk = new NodeConfigurationDisk('blocking')

/** Whoever was allowed to read the file may read the new one, and nobody else. Some file systems refuse what changes nothing. */
function copyPermissions(from: string, to: number): void {
  const before = statSync(from, { throwIfNoEntry: false })
  if (before !== undefined && before.mode !== fstatSync(to).mode)
    fchmodSync(to, before.mode & 0o777)
}
