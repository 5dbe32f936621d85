/**
 * Tells a burst of deletes, which an undo may have to reverse, from a sustained load, which must not pay for copying every value. It is a
 * leaky bucket of half the journal's size, so one burst cannot displace the whole history either.
 */
import { statLength } from '@quorate/protocol'
import type { JournalSettings } from './journal-settings.ts'

const leakBytesPerSecond = 4 * 1_048_576
/** Copying this much does not measurably slow a delete, and a store keeps it with its node. */
const shortValueBytesMax = 128

export class DeletionMeter {
  readonly #settings: JournalSettings
  #levelBytes = 0
  #measuredMs = 0

  constructor(settings: JournalSettings) {
    this.#settings = settings
  }

  /** Counts a deleted value. @returns whether it is kept as a part of a burst */
  add(valueBytes: number, timeMs: number): boolean {
    if (valueBytes > shortValueBytesMax && this.#settings.keepsDeletedValues !== true) return false
    const burstBytes = this.#settings.bytesMax / 2
    const levelBytes = this.#levelAt(timeMs) + statLength + valueBytes
    this.#levelBytes = Math.min(levelBytes, burstBytes + 2 * leakBytesPerSecond)
    this.#measuredMs = timeMs
    return levelBytes <= burstBytes
  }

  /** Whether a long value that is deleted within a second may be kept. */
  hasRoomSoon(timeMs: number): boolean {
    const { keepsDeletedValues = false, bytesMax } = this.#settings
    return keepsDeletedValues && this.#levelAt(timeMs + 1_000) < bytesMax / 2
  }

  #levelAt(timeMs: number): number {
    const seconds = Math.max(0, timeMs - this.#measuredMs) / 1_000
    return Math.max(0, this.#levelBytes - seconds * leakBytesPerSecond)
  }
}
