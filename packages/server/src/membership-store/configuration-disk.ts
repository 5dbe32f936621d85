/** Reads and writes configuration files. */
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
import type { Done } from '@quorate/log/disk/disk'
import { closing, handOver, inSteps } from '@quorate/log/disk/steps'
import { unlessCode } from '@quorate/protocol/platform/if-readable'
import { closeDescriptor, withDescriptor } from '../network/descriptor-reserve.ts'
import { syncNames } from '../disk/durable-directory.ts'
import { syncDescriptor, type SyncMode } from '../disk/sync-mode.ts'

/** The disk operations of a {@link FileMembershipStore}. A change is durable when `done` is called, which may be synchronously. */
export interface ConfigurationDisk {
  /** Returns undefined if the file does not exist. */
  read(path: string): Uint8Array | undefined
  /** Creates or replaces the file atomically: after a crash, either the old or the new version exists. */
  replace(path: string, bytes: Uint8Array, done: Done): void
  /** Succeeds if the file does not exist. */
  remove(path: string, done: Done): void
}

export class NodeConfigurationDisk implements ConfigurationDisk {
  readonly #mode: SyncMode

  constructor(mode: SyncMode) {
    this.#mode = mode
  }

  read(path: string): Uint8Array | undefined {
    return unlessCode(() => withDescriptor(() => readFileSync(path)), 'ENOENT')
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

/** For tools, which can afford to block: every change is complete when the call returns. */
export const blockingConfigurationDisk: ConfigurationDisk = new NodeConfigurationDisk('blocking')

/** Gives the new file the old file's permissions. Skips a chmod that would change nothing, because some file systems refuse it. */
function copyPermissions(from: string, to: number): void {
  const before = statSync(from, { throwIfNoEntry: false })
  if (before !== undefined && before.mode !== fstatSync(to).mode)
    fchmodSync(to, before.mode & 0o777)
}
