/** Observations of the links between Zab's learners and their leaders or observer masters. */
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'

/** The request, transaction or revalidation in a packet. A revalidation has only a session. */
export interface PacketSubject {
  readonly session: SessionId
  readonly cxid: number
  /** OpCode */
  readonly op: number
}

export interface ZabPacketSent {
  readonly type: 'zabPacketSent'
  readonly connection: number
  readonly learner: string
  /** Whether the learner passes for an Apache ZooKeeper server. */
  readonly isApache: boolean
  readonly isFromLearner: boolean
  /** PacketType */
  readonly packetType: number
  readonly zxid: Zxid
  readonly subject: PacketSubject | undefined
}
