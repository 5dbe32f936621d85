/**
 * The snapshots and checkpoint markers that failed to load or to verify. Such a file may look valid, and must not displace an older one.
 *
 * 1. A finding ends when another file takes the name, even if that happens during the check.
 */
export class UnloadableSnapshots {
  readonly paths: Set<string> = new Set()
  #checkedPaths = new Set<string>()

  /** One check runs at a time. */
  checkStarted(paths: readonly string[]): void {
    this.#checkedPaths = new Set(paths)
  }

  checkFailed(path: string): void {
    if (this.#checkedPaths.has(path)) this.paths.add(path)
  }

  replaced(path: string): void {
    this.paths.delete(path)
    this.#checkedPaths.delete(path)
  }

  allReplaced(): void {
    this.paths.clear()
    this.#checkedPaths.clear()
  }
}
