/** A sync on this thread, or on another one. */
import { fsync, fsyncSync } from 'node:fs'
import type { Done } from '@quorate/log'

/**
 * How a sync is carried out. `blocking` holds the event loop until the disk is done: the fewest steps, and best while
 * few writers wait for it. `threaded` lets the loop serve reads and gather further writes meanwhile.
 */
export type SyncMode = 'blocking' | 'threaded'

export interface SyncOptions {
  /** Asked before every sync. */
  readonly chooseSyncMode: () => SyncMode
  /** Told how long every sync took. */
  readonly onSynced?: (durationMs: number) => void
}

/** Makes an open file or directory durable, with all that the system knows of it. */
export function syncDescriptor(descriptor: number, mode: SyncMode, done: Done): void {
  if (mode === 'threaded') return fsync(descriptor, (error) => done(error ?? undefined))
  try {
    fsyncSync(descriptor)
  } catch (error) {
    return done(error as Error)
  }
  done()
}
