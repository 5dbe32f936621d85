/** What a lane adds to a `ClientLink`. A lane is one client's connection to one group of a partitioned ensemble, relayed by a gateway. */
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { Identity } from '@quorate/tree/acl/identity'
import type { ReleaseReason } from '../hold/release-reason.ts'
import type { LaneClaim } from './leader-rules.ts'

export interface LanePort {
  readonly claim: LaneClaim
  /** Ok, or the error with which every request except a ping is refused for now. */
  readonly refusal: number
  /** Whether so much output is waiting for the gateway that heavy reads must wait. */
  readonly isCongested: boolean
  /** Calls `retry` once, when the lane may have room again. It replaces an earlier `retry` that is still waiting. */
  awaitRoom(retry: () => void): void
  /**
   * Decides whether this group may serve a read.
   * @param reader positioned at the request's record, and not advanced
   * @returns Ok, or the error with which the read fails
   */
  admitRead(type: number, reader: JuteReader): number
  /** Whether the path `bytes[start, end)` may appear in events and in `getEphemerals`. */
  isVisible(bytes: Uint8Array, start: number, end: number): boolean
  /** How many of a node's descendants belong to subtrees that this group does not serve. */
  hiddenBelow(path: string): number
  /** The leader has refused a write with this error. Called before any later request is answered. */
  writeFailed(err: number): void
  identified(identities: readonly Identity[]): void
  /** The connection cannot be kept through a leader change, and is closed next. */
  released(reason: ReleaseReason): void
}
