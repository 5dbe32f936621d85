/** Resolves and compares file system paths. */
import { type PathLike, statSync } from 'node:fs'
import { isAbsolute, resolve, sep } from 'node:path'
import { ifReadable } from '@quorate/protocol/platform/if-readable'

/** The path that `path` names now, in a form that a later change of the working directory does not affect. */
export function absolutePath(path: string, workingDirectory?: string): string {
  if (isAbsolute(path)) return path
  const base = workingDirectory ?? process.cwd()
  // `resolve` would drop `link/..`, which the kernel reads as the parent of the link's target.
  return /[^./]\/+\.\.(\/|$)/.test(path) ? `${base}${sep}${path}` : resolve(base, path)
}

/** Compares inodes, because one directory may have several paths: with a trailing slash, or through a symbolic link. */
export function isSameDirectory(one: PathLike, other: PathLike): boolean {
  try {
    const a = statSync(one, { bigint: true })
    const b = statSync(other, { bigint: true })
    return a.dev === b.dev && a.ino === b.ino
  } catch {
    // One directory is missing or inaccessible. The attempt to lock it will report the problem.
    return false
  }
}

/** False if either directory cannot be examined. */
export function isSameFileSystem(one: string, other: string): boolean {
  return ifReadable(() => one === other || statSync(one).dev === statSync(other).dev) ?? false
}
