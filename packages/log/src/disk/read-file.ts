/** Short reads that open and close their file. */
import type { Disk, DiskFile } from './disk.ts'

/** Calls `read` with the open file, and closes the file even if `read` throws. */
export function readFile<T>(disk: Disk, path: string, read: (file: DiskFile) => T): T {
  const file = disk.openForRead(path)
  try {
    return read(file)
  } finally {
    file.close()
  }
}

/** The first `lengthMax` bytes of a file, or all of a shorter one. */
export function readHead(disk: Disk, path: string, lengthMax: number): Uint8Array {
  const bytes = new Uint8Array(lengthMax)
  const length = readFile(disk, path, (file) => file.read(bytes, 0, lengthMax, 0))
  return bytes.subarray(0, length)
}

/** The errors from opening another user's file or a broken symbolic link. */
export const unreadableCodes: readonly string[] = ['EACCES', 'EPERM', 'ENOENT', 'ELOOP']

export function isUnreadable(error: unknown): boolean {
  return unreadableCodes.includes((error as { readonly code: string }).code)
}
