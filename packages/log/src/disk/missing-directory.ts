/** Recognises the errors of a directory in which no file can be created. Files that are already open may still work. */
const codes: ReadonlySet<unknown> = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'EROFS'])

/** Whether an error, or one of its causes, reports a directory that is missing, read-only or not permitted. */
export function isDirectoryUnwritable(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  return (
    codes.has((error as { readonly code?: unknown }).code) || isDirectoryUnwritable(error.cause)
  )
}
