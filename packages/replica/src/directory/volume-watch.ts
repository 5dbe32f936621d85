/**
 * Follows a shortage on one volume, so that retained files are not given up in vain.
 *
 * 1. Space that the server has freed counts as free, although the file system reports it late or another program has taken it.
 * 2. That ends when the server's own writes need the space: its log has grown by a unit, and by more than is still free. The free space
 *    must also have risen, or its report be overdue. A server that writes little thus gives way to another program only once.
 */

/** btrfs reports freed space at its next commit, after up to 30 s. */
export const reportDelayMsMax = 35_000

interface Reading {
  readonly nowMs: number
  readonly freeBytes: number
  /** The files of all the server's replicas on this volume. */
  readonly ownBytes: number
  /** The growth of their logs since the last reading. */
  readonly loggedBytes: number
  /** See `Volumes.unitBytes`. */
  readonly unitBytes: number
  readonly isShort: boolean
}

export class VolumeWatch {
  /** The growth of the logs during this shortage. */
  loggedBytes = 0
  #start: Reading | undefined
  #loggedSinceStartBytes = 0
  #lastFreeBytes = Infinity
  #hasRisen = false

  /** @returns the free space to reckon with */
  read(now: Reading): number {
    const isOverdue = now.nowMs - (this.#start?.nowMs ?? 0) >= reportDelayMsMax
    this.#hasRisen ||= !now.isShort || now.freeBytes > this.#lastFreeBytes
    this.#lastFreeBytes = now.freeBytes
    this.#loggedSinceStartBytes += now.loggedBytes
    const needsSpace = this.#loggedSinceStartBytes >= Math.max(now.unitBytes, now.freeBytes)
    if (needsSpace && (this.#hasRisen || isOverdue)) this.#start = undefined
    if (this.#start === undefined) {
      this.#hasRisen = false
      this.#loggedSinceStartBytes = 0
    }
    this.loggedBytes = now.isShort ? this.loggedBytes + now.loggedBytes : 0
    if (!now.isShort) return now.freeBytes
    const start = (this.#start ??= now)
    const freedBytes = start.ownBytes - now.ownBytes
    return Math.max(now.freeBytes, Math.min(now.freeBytes, start.freeBytes) + freedBytes)
  }
}
