/** A learner's answer to FETCHLEDGER: a snapshot of its whole ledger, then its currentEpoch and last seen configuration. */
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Appointment } from '../../engine/peer-link.ts'
import { LearnerFeed } from '../../parts/catch-up/learner-feed.ts'
import { applyTail } from '../../parts/log/log-tail.ts'
import type { PacketChannel } from '../../parts/peers/packet-channel.ts'
import { openImageFor } from '../../parts/catch-up/state-transfer.ts'
import type { RoleParts } from '../role-parts.ts'

export class LedgerSender {
  readonly #channel: PacketChannel
  readonly #feed: LearnerFeed
  readonly #opening: Appointment
  #hasBegun = false

  /** The learner has received no transaction in this role, so its whole log is durable. */
  constructor(
    { ports, options, window }: RoleParts,
    channel: PacketChannel,
    leader: { readonly acceptsStoreFiles: boolean },
  ) {
    const { ledger, memberships, clock } = ports
    applyTail(window, ledger)
    this.#channel = channel
    const feed = new LearnerFeed({
      channel,
      queueBytesMax: options.learnerQueueBytesMax,
      transferLimits: options.transferLimits,
      later: (run) => clock.after(0, run),
      broken: () => channel.close(),
    })
    this.#feed = feed
    this.#opening = openImageFor(leader, ledger, (image) => {
      this.#hasBegun = true
      if (isSimulated()) assertInvariant(window.head === undefined, 'the whole history is sent')
      feed.send(PacketType.snap, image.zxid)
      feed.awaitBulkTransfer()
      const lastSeen = utf8Encode(memberships.lastSeen.text)
      feed.send(PacketType.newLeader, makeZxid(ledger.currentEpoch, 0), lastSeen)
      feed.begin({ kind: 'image', image, hasTail: true })
    })
  }

  get isComplete(): boolean {
    return this.#hasBegun && this.#feed.isLive
  }

  /** Keeps the leader waiting while another snapshot delays this one. */
  ticked(): void {
    if (!this.#hasBegun) this.#channel.send(PacketType.ping, -1)
  }

  drained(): void {
    this.#feed.drained()
  }

  close(): void {
    if (!this.#hasBegun) this.#opening.cancel()
    this.#feed.close()
  }
}
