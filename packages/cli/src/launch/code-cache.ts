/**
 * Keeps V8's bytecode between runs of a command. Whoever can write this data can run code as the user, and the cache is usually below
 * /tmp, which all users share. A cache that cannot be used only makes the command slower, so no failure is reported.
 *
 * 1. Data is read only from a file and a directory that belong to this user, and that nobody else can access.
 * 2. A file is complete before it gets its name, even after a power loss.
 * 3. A file holds its data twice, and counts as missing if the copies differ. V8 checks only the data's version and length, and crashes if
 *    the content is damaged. A checksum would add four times as much to a command's start.
 * 4. The directory has at most `filesMax` files.
 */
import {
  closeSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { ifReadable, unlessCode } from '@quorate/protocol/platform/if-readable'

/** Enough for the usual commands of two releases. A file takes about 1.3 MB. */
export const filesMax = 24
const extension = '.bytecode'

export class CodeCache {
  readonly #directory: string
  readonly #userId: number

  /** @param parent the directory in which each user has a directory of their own */
  constructor(parent: string, userId: number) {
    this.#directory = join(parent, `quorate-cache-${userId}`)
    this.#userId = userId
  }

  read(name: string): Buffer | undefined {
    return ifReadable(() => {
      if (!this.#hasPrivateDirectory()) return undefined
      const descriptor = openSync(join(this.#directory, name + extension), 'r')
      try {
        // Without the sticky bit on the parent, another user may have replaced the directory meanwhile.
        if (!this.#isPrivate(fstatSync(descriptor))) return undefined
        const file = readFileSync(descriptor)
        const data = file.subarray(0, Math.floor(file.length / 2))
        return data.equals(file.subarray(data.length)) ? data : undefined
      } finally {
        closeSync(descriptor)
      }
    })
  }

  /** @param create is called only if the directory can be used */
  write(name: string, create: () => Uint8Array): void {
    const temporary = join(this.#directory, `${name}.${process.pid}${extension}`)
    try {
      unlessCode(() => mkdirSync(this.#directory, 0o700), 'EEXIST')
      if (!this.#hasPrivateDirectory()) return
      this.#removeOldest()
      try {
        const data = create()
        writeFileSync(temporary, Buffer.concat([data, data]), {
          flag: 'wx',
          mode: 0o600,
          flush: true,
        })
        renameSync(temporary, join(this.#directory, name + extension))
      } finally {
        rmSync(temporary, { force: true })
      }
    } catch {
      // The file system is read-only or full, or another command has removed a file meanwhile.
    }
  }

  /** Leaves space for one more file. */
  #removeOldest(): void {
    const newestFirst = readdirSync(this.#directory)
      .filter((name) => name.endsWith(extension))
      .map((name) => join(this.#directory, name))
      .map((path) => ({ path, writtenMs: lstatSync(path).mtimeMs }))
      .toSorted((a, b) => b.writtenMs - a.writtenMs)
    for (const { path } of newestFirst.slice(filesMax - 1)) rmSync(path)
  }

  #hasPrivateDirectory(): boolean {
    const stats = lstatSync(this.#directory)
    return stats.isDirectory() && this.#isPrivate(stats)
  }

  #isPrivate({ uid, mode }: Stats): boolean {
    return uid === this.#userId && (mode & 0o077) === 0
  }
}
