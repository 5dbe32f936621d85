/** Recognises the errors of a directory that was deleted or replaced. Files that are already open still work. */
const codes: ReadonlySet<unknown> = new Set(['ENOENT', 'ENOTDIR'])
/** RocksDB reports system errors only as text. */
const text = /No such file or directory|Not a directory/

export function isDirectoryMissing(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const { code } = error as { readonly code?: unknown }
  return codes.has(code) || text.test(error.message) || isDirectoryMissing(error.cause)
}
