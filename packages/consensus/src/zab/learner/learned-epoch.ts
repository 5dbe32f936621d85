/**
 * A learner's two promises to a new leader: it accepts the epoch (ACKEPOCH), and later the leader's ledger (the ACK of NEWLEADER).
 *
 * 1. acceptedEpoch is on disk before ACKEPOCH.
 * 2. At NEWLEADER the ledger received so far is made durable, then currentEpoch, and then the ACK is sent (ZOOKEEPER-3911, 4643,
 *    4646, 4785).
 * 3. A repair lasts beyond that ACK: the snapshot lacks the proposals in flight, which this server may have acknowledged (ADR 64).
 */
import { decodeLeaderInfo, encodeAckEpoch } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { epochOf, makeZxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import type { RoleParts } from '../role-parts.ts'
import type { LeaderConnection } from './leader-connection.ts'
import type { LearnedState } from './learned-state.ts'

export class LearnedEpoch {
  readonly #parts: RoleParts
  readonly #connection: LeaderConnection
  readonly #state: LearnedState
  readonly #wasDamaged: boolean
  #epoch = 0
  #capabilities = 0

  constructor(parts: RoleParts, connection: LeaderConnection, state: LearnedState) {
    this.#parts = parts
    this.#connection = connection
    this.#state = state
    this.#wasDamaged = parts.ports.ledger.needsSnapshot
  }

  /** 0 until the leader has sent it. */
  get value(): number {
    return this.#epoch
  }

  get capabilities(): number {
    return this.#capabilities
  }

  /** An Apache ZooKeeper leader announces no capabilities. */
  get isLeaderQuorate(): boolean {
    return this.#capabilities !== 0
  }

  /** @param capability a bit of `PeerCapability` */
  leaderHas(capability: number): boolean {
    return (this.#capabilities & capability) !== 0
  }

  /** @throws JuteError when the packet cannot be decoded */
  takeLeaderInfo({ zxid, bytes, start, end }: ReceivedPacket): void {
    const { capabilities = 0, lineage } = decodeLeaderInfo(bytes, start, end)
    this.#parts.rivals.heard(this.#connection.peerId, lineage)
    this.#capabilities = capabilities
    this.#epoch = epochOf(zxid)
  }

  accept(): void {
    const { ledger } = this.#parts.ports
    const accepted = ledger.acceptedEpoch
    // A server votes for an epoch only once, and never without a disk or with damaged data.
    const hasVote = !this.#parts.options.isDiskless && !ledger.needsSnapshot
    if (!hasVote && this.#epoch > accepted) codeProbe('zab.epoch-vote-withheld')
    if (this.#epoch <= accepted) return this.#acceptEpoch(-1)
    this.#connection.busy(
      (done) => ledger.writeEpoch('acceptedEpoch', this.#epoch, done),
      () => this.#acceptEpoch(hasVote ? ledger.currentEpoch : -1),
    )
  }

  /** Calls `acknowledged` once the ACK of NEWLEADER has been sent. */
  acceptLedger(acknowledged: () => void): void {
    codeProbe('zab.history-acceptance-begins')
    const { logSync, ports, rivals } = this.#parts
    rivals.matched(this.#connection.peerId)
    this.#connection.busy(
      (done) => logSync.flush(done),
      () =>
        this.#connection.busy(
          (done) => ports.ledger.writeEpoch('currentEpoch', this.#epoch, done),
          () => this.#acceptLeader(acknowledged),
        ),
    )
  }

  #acceptEpoch(currentEpoch: number): void {
    const { acceptedEpoch, lastZxid } = this.#parts.ports.ledger
    assertInvariant(
      acceptedEpoch >= this.#epoch,
      'the epoch is stored before ACKEPOCH',
      acceptedEpoch,
      this.#epoch,
    )
    if (isSimulated()) assertInvariant(currentEpoch < this.#epoch, 'a vote is for a later epoch')
    // A zxid of −1 makes the leader send a snapshot.
    const zxid = this.#state.needsSnapshot ? -1 : lastZxid
    this.#connection.channel?.send(PacketType.ackEpoch, zxid, encodeAckEpoch(currentEpoch))
  }

  #acceptLeader(acknowledged: () => void): void {
    const { logSync, ports } = this.#parts
    const { currentEpoch, lastZxid } = ports.ledger
    assertInvariant(
      logSync.durable >= lastZxid && currentEpoch === this.#epoch,
      'the history and its epoch are durable before NEWLEADER is acknowledged',
      logSync.durable,
      currentEpoch,
    )
    if (isSimulated())
      assertInvariant(epochOf(lastZxid) <= currentEpoch, 'no entry is of a later epoch')
    if (isSimulated() && this.#wasDamaged)
      assertInvariant(ports.ledger.needsSnapshot, 'a repair awaits the proposals in flight')
    this.#connection.channel?.send(PacketType.ack, makeZxid(this.#epoch, 0))
    acknowledged()
  }
}
