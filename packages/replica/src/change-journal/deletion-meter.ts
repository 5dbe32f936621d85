/**
 * Tells a burst of deletes, which an undo may have to reverse, from a sustained load, which must not pay for copying every value. It is a
 * leaky bucket of half the journal's size, so one burst cannot displace the whole history either.
 */
import type { JournalSettings } from './journal-settings.ts'

const leakBytesPerSecond = 4 * 1_048_576

export class DeletionMeter {
  readonly #settings: JournalSettings
  #levelBytes = 0
  #measuredMs = 0

  constructor(settings: JournalSettings) {
    this.#settings = settings
  }

  /** Counts a deleted value. @returns whether it is within a burst */
  add(valueBytes: number, timeMs: number): boolean {
    const burstBytes = this.#settings.bytesMax / 2
    const levelBytes = this.#levelAt(timeMs) + valueBytes
    this.#levelBytes = Math.min(levelBytes, burstBytes + 2 * leakBytesPerSecond)
    this.#measuredMs = timeMs
    return levelBytes <= burstBytes
  }

  /** Whether a value that is deleted within a second may be within a burst. */
  hasRoomSoon(timeMs: number): boolean {
    return this.#levelAt(timeMs + 1_000) < this.#settings.bytesMax / 2
  }

  #levelAt(timeMs: number): number {
    const seconds = Math.max(0, timeMs - this.#measuredMs) / 1_000
    return Math.max(0, this.#levelBytes - seconds * leakBytesPerSecond)
  }
}
