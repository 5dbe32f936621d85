import { isAbsolute, resolve, sep } from 'node:path'

/** The path that `path` names now, in a form that a later change of the working directory does not affect. */
export function absolutePath(path: string, workingDirectory?: string): string {
  if (isAbsolute(path)) return path
  const base = workingDirectory ?? process.cwd()
  // `resolve` would drop `link/..`, which the kernel reads as the parent of the link's target.
  return /[^./]\/+\.\.(\/|$)/.test(path) ? `${base}${sep}${path}` : resolve(base, path)
}
