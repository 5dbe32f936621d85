/** The parts of normalised absolute paths, and of `s3://` URLs. */

function lastSeparatorIn(path: string): number {
  const isWindows = /^(?:[a-z]:)?\\/i.test(path)
  return Math.max(path.lastIndexOf('/'), isWindows ? path.lastIndexOf('\\') : -1)
}

export function parentOf(path: string): string {
  const at = lastSeparatorIn(path)
  return path.slice(0, at === 0 ? 1 : Math.max(at, 0))
}

export function nameOf(path: string): string {
  return path.slice(lastSeparatorIn(path) + 1)
}
