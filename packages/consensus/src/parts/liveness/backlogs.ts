/**
 * Tells all servers when the writes should slow down because a store is behind: the leader's, or those of followers without which there
 * is no quorum. It is advice, and no guarantee depends on it. Each side of a connection sends its state when that changes.
 */
import { PacketType, type Zxid } from '@quorate/protocol'

interface Sender {
  send(type: number, zxid: Zxid): void
}

/** One end of the connection between a leader and a learner. */
export class BacklogExchange {
  /** Whether both sides have announced the extension. */
  isEnabled = false
  /** The state that the other side sent last. */
  isReported = false
  #isSent = false

  send(sender: Sender, isBehind: boolean): void {
    if (!this.isEnabled || isBehind === this.#isSent) return
    this.#isSent = isBehind
    sender.send(PacketType.backlog, isBehind ? 1 : 0)
  }

  /** @param state the zxid field of the packet */
  received(state: Zxid): void {
    this.isReported = state === 1
  }
}

export interface BacklogLearner {
  readonly phase: string
  readonly feed: Sender
  readonly backlog: BacklogExchange
}

/**
 * The leader's side of `LeaderTerm.shareBacklog`.
 * @param hasPromptQuorum whether the leader and the voters that have not reported a backlog are a quorum
 */
export function shareBacklogWith(
  learners: Iterable<BacklogLearner>,
  isBehind: boolean,
  hasPromptQuorum: () => boolean,
): boolean {
  let isReported = false
  for (const { backlog } of learners) isReported ||= backlog.isReported
  const isSlow = isBehind || (isReported && !hasPromptQuorum())
  for (const { phase, feed, backlog } of learners)
    if (phase === 'serving') backlog.send(feed, isSlow)
  return isSlow
}
