/** Relations between absolute paths. */

/** From the root down. */
export function ancestorsOf(path: string): string[] {
  return Array.from(path.matchAll(/\/(?!$)/g), ({ index }) => path.slice(0, index || 1))
}

export function prefixesOf(path: string): string[] {
  return [...ancestorsOf(path), path]
}

/** The last component of the path. */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** The path without its last component; '/' for '/a'. */
export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/'
}

export function isAtOrBelow(path: string, top: string): boolean {
  return top === '/' || path === top || (path[top.length] === '/' && path.startsWith(top))
}
