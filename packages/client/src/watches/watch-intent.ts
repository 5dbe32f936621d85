/** The effect that a request is meant to have on the session's watches. */
import type { WatcherType } from '@quorate/protocol/client/watch-event'

export interface WatchIntent {
  readonly action: 'set' | 'remove'
  readonly type: WatcherType
  /** The path on the server, including the chroot. */
  readonly path: string
}

/** The watches that the application holds or has requested. */
export interface WantedWatches {
  /** Whether a server has confirmed a watch of this type, and a listener still waits for it. */
  isRegistered(type: WatcherType, path: string): boolean
  /** Whether a watch of this type is registered, or a pending request will register one. */
  isWanted(type: WatcherType, path: string): boolean
}
