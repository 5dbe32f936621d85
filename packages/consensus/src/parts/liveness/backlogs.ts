/**
 * Tells all servers when the writes should slow down because a store is behind: the leader's, or those of followers without which there
 * is no quorum. They also slow down once a catch-up has used half of the memory for its queue, so that it can finish.
 * It is advice, and no guarantee depends on it. Each side of a connection sends its state when that changes.
 */
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import type { Zxid } from '@quorate/protocol/txn/zxid'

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
  readonly feed: Sender & { readonly isLive: boolean; readonly backlogBytes: number }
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
  backlogBytesMax: number = Infinity,
): boolean {
  let isReported = false
  let isQueueLong = false
  for (const { backlog, feed } of learners) {
    isReported ||= backlog.isReported
    isQueueLong ||= !feed.isLive && feed.backlogBytes > backlogBytesMax / 2
  }
  const isSlow = isBehind || isQueueLong || (isReported && !hasPromptQuorum())
  for (const { phase, feed, backlog } of learners)
    if (phase === 'serving') backlog.send(feed, isSlow)
  return isSlow
}
