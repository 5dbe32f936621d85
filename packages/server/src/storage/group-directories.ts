/**
 * The directories of a server's data groups: `groups/<id>` in dataDir and in dataLogDir. While a group is being deleted, the file
 * `groups/<id>.deleting` exists in dataDir, so that a start after a crash finishes the deletion and does not load what is left.
 */
import { rm } from 'node:fs/promises'
import {
  formatNextFile,
  nextFilePath,
  parseNextFile,
} from '@quorate/config/membership/dynamic-file'
import { membershipFileName } from '@quorate/config/membership/membership-files'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { Disk, Done } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { groupDirectory, groupsDirectory } from '@quorate/log/disk/partition-marker'
import { inSteps } from '@quorate/log/disk/steps'
import { blockingDisk, whenDone } from '../disk/node-disk.ts'
import { readSmallFile } from './data-engine.ts'
import type { Directories } from './log-marker.ts'

/** The operations on directories that `Disk` lacks. */
export interface DirectoryTree {
  /** The names of the subdirectories, and possibly of files. Empty if the directory does not exist. */
  list(directory: string): readonly string[]
  /** Removes the directory with all that it holds, if it exists. */
  remove(directory: string): Promise<void>
}

export const realDirectoryTree: DirectoryTree = {
  list: (directory) => blockingDisk().list(directory),
  remove: (directory) => rm(directory, { recursive: true, force: true }),
}

const deletingSuffix = '.deleting'
const layoutFileName = 'layout'

/** Records the layout that a new group belongs to. */
export async function writeLayoutId(disk: Disk, directory: string, id: number): Promise<void> {
  const path = `${directory}/${layoutFileName}`
  disk.makeDirectory(directory)
  await whenDone((done) => writeFileAtomically(disk, path, Buffer.from(`${id}\n`), done))
}

export class GroupDirectories {
  readonly #disk: Disk
  readonly #tree: DirectoryTree
  readonly #directories: Directories

  constructor(disk: Disk, directories: Directories, tree: DirectoryTree = realDirectoryTree) {
    this.#disk = disk
    this.#tree = tree
    this.#directories = directories
  }

  of(group: number): Directories {
    const { dataDir, dataLogDir } = this.#directories
    return {
      dataDir: groupDirectory(dataDir, group),
      dataLogDir: groupDirectory(dataLogDir, group),
    }
  }

  /** The groups that are stored here, in ascending order. */
  stored(): readonly number[] {
    const deleting = this.#deleting()
    return groupsNamed(this.#tree.list(this.#parent))
      .filter((group) => !deleting.includes(group))
      .filter((group) => this.#disk.list(this.of(group).dataDir).includes(membershipFileName))
  }

  /** @throws Error if the file is damaged */
  layoutIdOf(group: number): number {
    const { dataDir } = this.of(group)
    const text = readSmallFile(this.#disk, dataDir, layoutFileName) ?? '0'
    if (/^\d{1,15}\n?$/.test(text)) return Number(text)
    throw new Error(`${dataDir}/${layoutFileName} does not hold a number`)
  }

  /** The committed membership. @throws ConfigError if the file is damaged */
  membershipOf(group: number): Membership {
    const { dataDir } = this.of(group)
    const text = readSmallFile(this.#disk, dataDir, membershipFileName) ?? ''
    const path = `${dataDir}/${membershipFileName}`
    return parseNextFile({ path, text, isMultiAddressEnabled: false })
  }

  /** Sets the layout and the committed membership of a stopped replica, which then counts as stored, and drops any proposed membership. */
  describe(
    group: number,
    { layoutId, membership }: { readonly layoutId: number; readonly membership: Membership },
    done: Done,
  ): void {
    const disk = this.#disk
    const { dataDir } = this.of(group)
    const write = (name: string, text: string, written: Done): void =>
      writeFileAtomically(disk, `${dataDir}/${name}`, Buffer.from(text), written)
    const proposed = nextFilePath(membershipFileName)
    disk.makeDirectory(dataDir)
    if (disk.list(dataDir).includes(proposed)) disk.remove(`${dataDir}/${proposed}`)
    inSteps(
      [
        (next) => write(layoutFileName, `${layoutId}\n`, next),
        (next) => write(membershipFileName, formatNextFile(membership), next),
      ],
      done,
    )
  }

  /** The next start deletes the replica. */
  markDeleting(group: number, done: Done): void {
    writeFileAtomically(this.#disk, this.#deletingFile(group), new Uint8Array(0), done)
  }

  async finishDeletions(): Promise<void> {
    for (const group of this.#deleting()) await this.#remove(group)
  }

  async delete(group: number): Promise<void> {
    await whenDone((done) => this.markDeleting(group, done))
    await this.#remove(group)
  }

  get #parent(): string {
    return groupsDirectory(this.#directories.dataDir)
  }

  #deletingFile(group: number): string {
    return `${this.#parent}/${group}${deletingSuffix}`
  }

  #deleting(): readonly number[] {
    const names = this.#disk.list(this.#parent).filter((name) => name.endsWith(deletingSuffix))
    return groupsNamed(names.map((name) => name.slice(0, -deletingSuffix.length)))
  }

  async #remove(group: number): Promise<void> {
    const disk = this.#disk
    const { dataDir, dataLogDir } = this.#directories
    for (const directory of new Set([dataLogDir, dataDir])) {
      await this.#tree.remove(groupDirectory(directory, group))
      disk.makeDirectory(groupsDirectory(directory))
      await whenDone((done) => disk.syncNames(groupsDirectory(directory), done))
    }
    disk.remove(this.#deletingFile(group))
    await whenDone((done) => disk.syncNames(this.#parent, done))
  }
}

function groupsNamed(names: readonly string[]): number[] {
  return names
    .filter((name) => /^[1-9]\d{0,8}$/.test(name))
    .map(Number)
    .toSorted((a, b) => a - b)
}
