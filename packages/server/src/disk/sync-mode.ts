/** Runs an fsync on this thread or on another one, and chooses between the two. */
import { fsync, fsyncSync } from 'node:fs'
import type { Done } from '@quorate/log/disk/disk'

/**
 * How an fsync runs. `blocking` blocks the event loop until the disk is done, which has the least overhead and is best with few writers.
 * `threaded` lets the loop serve reads and batch further writes meanwhile.
 */
export type SyncMode = 'blocking' | 'threaded'

export interface SyncOptions {
  /** Called before every fsync. */
  readonly chooseSyncMode: () => SyncMode
  /** Called with the duration of every fsync. */
  readonly onSynced?: (durationMs: number) => void
}

/** Makes an open file or directory durable, including its metadata. */
export function syncDescriptor(descriptor: number, mode: SyncMode, done: Done): void {
  if (mode === 'threaded') return fsync(descriptor, (error) => done(error ?? undefined))
  try {
    fsyncSync(descriptor)
  } catch (error) {
    return done(error as Error)
  }
  done()
}

const connectionsWithoutOtherWork = 4
const slowSyncMs = 5

/**
 * Decides whether the next fsync of the log blocks the event loop (see {@link SyncMode}). With few connections the loop has no other work,
 * so the lower latency of blocking wins. With many, there are always reads to serve. After a slow fsync the next one does not block,
 * because the server must keep reading session heartbeats.
 */
export class SyncPolicy {
  /** The HTTP requests in flight. Those of one user share a connection, but each is a client of its own. */
  httpRequestCount = 0
  #lastSyncMs = 0
  #isProbed = false
  readonly #connectionCount: () => number

  constructor(connectionCount: () => number) {
    this.#connectionCount = connectionCount
  }

  recordSync(durationMs: number): void {
    this.#lastSyncMs = durationMs
  }

  /** If a blocking fsync hung, the probes would go unanswered, and the server would be killed for its disk. */
  livenessProbed(): void {
    this.#isProbed = true
  }

  choose(): SyncMode {
    if (this.#isProbed || this.#lastSyncMs > slowSyncMs) return 'threaded'
    const clientCount = Math.max(this.#connectionCount(), this.httpRequestCount)
    return clientCount <= connectionsWithoutOtherWork ? 'blocking' : 'threaded'
  }
}
