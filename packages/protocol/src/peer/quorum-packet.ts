/**
 * The packets between a leader and its learners, written back to back without a length:
 *
 *     int type · long zxid · buffer data · vector<Id> authinfo
 *
 * Null data and null authinfo have the length −1; the smallest packet has 20 bytes. {@link QuorumPacketSplitter} takes the
 * stream apart.
 */
import { type Id, idRecord } from '../client/acl.ts'
import { writeInt32, writeLong } from '../jute/bytes.ts'
import { buffer, type Codec, int, nullableVector, record, zxid } from '../jute/codec.ts'
import type { JuteWriter } from '../jute/jute-writer.ts'
import type { Zxid } from '../txn/zxid.ts'

export const PacketType = {
  request: 1,
  proposal: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  revalidate: 6,
  sync: 7,
  inform: 8,
  commitAndActivate: 9,
  newLeader: 10,
  followerInfo: 11,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  observerInfo: 16,
  leaderInfo: 17,
  ackEpoch: 18,
  informAndActivate: 19,
  /** Quorate extension: sent only to learners that announced PeerCapability.fencesMoves. */
  sessionMoved: 600,
  /** Quorate extension: asks a learner that announced PeerCapability.sendsLedger for its ledger. */
  fetchLedger: 601,
  /** Quorate extension: sent in both directions if both sides announced PeerCapability.heartbeats. It is not answered. */
  heartbeat: 602,
  /** Quorate extension: the zxid field is the ID of the next leader. Sent only to learners that announced PeerCapability.followsSuccessor. */
  stepDown: 603,
  /**
   * Quorate extension: sent in both directions if both sides announced PeerCapability.backlogs. The zxid field is 1 while a learner's store
   * is behind with its writes, or while the leader asks for fewer writes, and otherwise 0.
   */
  backlog: 610,
  /**
   * Quorate extension: the proposals up to this zxid are committed as soon as the follower has them on disk. Sent only to followers that
   * announced PeerCapability.earlyCommits.
   */
  commitOffer: 611,
  /** Quorate extension: the voters that have been in sync. Sent only to learners that announced PeerCapability.dataHolders. */
  dataHolders: 620,
} as const

export interface QuorumPacket {
  /** A value of {@link PacketType}. */
  readonly type: number
  readonly zxid: Zxid
  readonly data: Uint8Array | null
  readonly authinfo: readonly Id[] | null
}

/** For tools and tests. The engine writes with {@link writeQuorumPacket} and reads with the splitter. */
export const quorumPacket: Codec<QuorumPacket> = record({
  type: int,
  zxid,
  data: buffer,
  authinfo: nullableVector(idRecord),
})

/** Writes a packet whose data is `bytes[start, end)`, or null. Without authinfo, it allocates only if the writer has to grow. */
export function writeQuorumPacket(
  writer: JuteWriter,
  type: number,
  zxidOrNone: Zxid,
  bytes: Uint8Array | null,
  start = 0,
  end: number = bytes === null ? 0 : bytes.length,
  authinfo: readonly Id[] | null = null,
): void {
  writer.writeInt(type)
  writer.writeLong(zxidOrNone)
  if (bytes === null) writer.writeInt(-1)
  else writer.writeSpan(bytes, start, end)
  writeAuthinfo(writer, authinfo)
}

/** The type, the zxid and the length of the data. */
export const packetHeaderLength = 16
/** The authinfo of a packet that has none. */
export const packetTrailerLength = 4

/** Makes `bytes[start, end)` a packet without authinfo. Its data is already in place, between the header and the trailer. */
export function frameQuorumPacket(
  bytes: Uint8Array,
  start: number,
  end: number,
  type: number,
  zxidOrNone: Zxid,
): void {
  writeInt32(bytes, start, type)
  writeLong(bytes, start + 4, zxidOrNone)
  writeInt32(bytes, start + 12, end - start - packetHeaderLength - packetTrailerLength)
  writeInt32(bytes, end - packetTrailerLength, -1)
}

/**
 * Begins a packet whose data the caller writes next, field by field; {@link endQuorumPacket} completes it.
 * @returns the offset of the length field, to pass to {@link endQuorumPacket}
 */
export function beginQuorumPacket(writer: JuteWriter, type: number, zxidOrNone: Zxid): number {
  writer.writeInt(type)
  writer.writeLong(zxidOrNone)
  return writer.reserve(4)
}

/** Completes a packet: everything written since {@link beginQuorumPacket} is its data, which may be empty. */
export function endQuorumPacket(
  writer: JuteWriter,
  begun: number,
  authinfo: readonly Id[] | null = null,
): void {
  writeInt32(writer.bytes, begun, writer.position - begun - 4)
  writeAuthinfo(writer, authinfo)
}

function writeAuthinfo(writer: JuteWriter, authinfo: readonly Id[] | null): void {
  if (authinfo === null) {
    writer.writeInt(-1)
    return
  }
  writer.writeInt(authinfo.length)
  for (const { scheme, id } of authinfo) {
    writer.writeString(scheme)
    writer.writeString(id)
  }
}
