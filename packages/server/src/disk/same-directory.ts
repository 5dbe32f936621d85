import { statSync } from 'node:fs'

/** One directory may have two names: with a slash behind it, or by a symbolic link. */
export function isSameDirectory(one: string, other: string): boolean {
  try {
    const [a, b] = [statSync(one, { bigint: true }), statSync(other, { bigint: true })]
    return a.dev === b.dev && a.ino === b.ino
  } catch {
    // One is missing, or cannot be looked at: whoever locks it says what is wrong with it.
    return false
  }
}
