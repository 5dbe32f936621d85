/** What a member asks of its history, wherever that is kept. */
import type { HardStateStore, LogStore, SnapshotStore } from '@quorate/consensus'
import type { Tree } from '@quorate/tree'

export interface MemberHistory extends LogStore, SnapshotStore, HardStateStore {
  /** Another one after each load. */
  readonly tree: Tree
  /** The first recovery. */
  start(done: () => void): void
  /** Calls `done` when what was appended is as durable as it will be. Nothing is to be called afterwards. */
  close(done: () => void): void
  /** After a failure: calls `done` once no log write is in flight, so that another instance can recover the log. */
  whenLogIdle(done: () => void): void
}
