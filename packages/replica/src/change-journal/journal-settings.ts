import type { Disk } from '@quorate/log/disk/disk'

/** How a replica keeps its change journal, from which change streams and the history of nodes are served. */
export interface JournalSettings {
  /** The oldest changes are removed beyond this size. 0 turns the journal off. */
  readonly bytesMax: number
  /** Changes are removed at this age, or up to a sixteenth later. */
  readonly ageMsMax: number
  /** The unit of writes and reads. */
  readonly chunkBytes: number
  /** The memory for sealed chunks. Without a disk, it bounds the retention. */
  readonly cacheBytes: number
  /** A snapshot fsyncs the journal only if the previous one is this old. Under a heavier load, that would slow down the log. */
  readonly syncIntervalMs: number
  /** A shorter value is cheaper to copy than to refer to. At least 1. */
  readonly referredBytesMin: number
  /** How long values may stay only in the transaction log. */
  readonly logHoldMs: number
  /** Above this rate, values are left in the log. Default: the rate at which changes expire in half of that time. */
  readonly heavyBytesPerSecond: number
  /** Shows the same files as the replica's disk. Its fsyncs should not block. Default: the replica's disk. */
  readonly disk?: Disk | undefined
  /** A lower limit than `bytesMax` while disk space is short. It is called with the present size, at each tick and chunk. Default: none. */
  readonly allowedBytes?: ((bytes: number) => number) | undefined
  /** Default: whether the error's code is ENOSPC. */
  readonly isDiskFull?: ((error: Error) => boolean) | undefined
}

const journalDefaults = {
  bytesMax: 256 * 1_048_576,
  ageMsMax: 7 * 24 * 3_600_000,
  chunkBytes: 262_144,
  cacheBytes: 4 * 1_048_576,
  syncIntervalMs: 10_000,
  referredBytesMin: 192,
  logHoldMs: 120_000,
}

/** Large chunks make writes cheaper, but a segment should have at least two. */
export function journalSettingsOf(given: Partial<JournalSettings> = {}): JournalSettings {
  const { bytesMax = journalDefaults.bytesMax } = given
  const chunkBytes = Math.min(journalDefaults.chunkBytes, bytesMax / 32)
  const heavyBytesPerSecond = (2_000 * bytesMax) / journalDefaults.logHoldMs
  return { ...journalDefaults, chunkBytes, heavyBytesPerSecond, ...given }
}
