/**
 * The data field of quorum packets, by packet type:
 *
 *     FOLLOWERINFO, OBSERVERINFO   long serverId · [int protocolVersion · [long configVersion · [capabilities]]]
 *     LEADERINFO                   int protocolVersion · [capabilities · [lineage]]
 *     ACKEPOCH                     int currentEpoch, or −1
 *     PING, from a learner         (long sessionId · int timeout)*
 *     REVALIDATE                   long sessionId · int timeout, answered by long sessionId · boolean isValid
 *     REQUEST                      long sessionId · int cxid · int type · record of the request
 *     COMMITANDACTIVATE            long designatedLeader
 *     INFORMANDACTIVATE            long designatedLeader · txn
 *     SESSIONMOVED (Quorate only)  long sessionId
 *     DATAHOLDERS (Quorate only)   vector<long serverId>
 *     capabilities (Quorate only)  int magic · int bits
 *
 * Data is a span `bytes[start, end)` as the splitter delivers it, where `start` is −1 for null. Apache ZooKeeper servers read the fields
 * they know and ignore the rest, so capabilities come last.
 */
import type { Id } from '../client/acl.ts'
import { boolean, type Codec, encode, int, long, record, sessionId, vector } from '../jute/codec.ts'
import { JuteReader } from '../jute/jute-reader.ts'
import { JuteWriter } from '../jute/jute-writer.ts'
import { lineageField, readCapabilities, writeCapabilities } from './capability-trailer.ts'
import type { Lineage } from './lineage.ts'
import { beginQuorumPacket, endQuorumPacket, PacketType } from './quorum-packet.ts'
import type { SessionId, Zxid } from '../txn/zxid.ts'

/** The protocol version since ZooKeeper 3.4, in which learner and leader exchange epochs. */
export const learnerProtocolVersion = 0x10000

/** Capability bits that Quorate servers announce to each other. The bit 1,048,576 is retired, and must not be used again. */
export const PeerCapability = {
  /** A leader answers a SYNC only after a quorum has confirmed that it leads. */
  confirmedSync: 1,
  /** The learner accepts PINGs before its synchronisation has begun. An Apache ZooKeeper learner would exit on such a PING. */
  earlyPings: 2,
  /** The leader sends a PING every half tick, even if its disk stalls, so several missed PINGs mean that it is gone. */
  steadyPings: 4,
  /**
   * An ACK or COMMIT of a proposal also covers all earlier proposals. A learner announces that it accepts such COMMITs. A leader announces
   * that it accepts such ACKs, and sends such COMMITs to the learners that accept them.
   */
  cumulative: 8,
  /** The learner accepts the results of each session's latest writes, appended to the snapshot in a SNAP stream. */
  outcomes: 16,
  /**
   * If an observer forwards a write for a session that has moved to another server, the observer master replaces it with a write that must
   * fail, and sends SESSIONMOVED to the observer before the failure reaches it. An observer announces that it accepts this packet. A master
   * announces that it sends it to the observers that accept it.
   */
  fencesMoves: 32,
  /** A learner that is ahead of its prospective leader answers FETCHLEDGER with SNAP and NEWLEADER. */
  sendsLedger: 64,
  /**
   * The server follows reconfigurations. If both sides announce it, an observer acknowledges what it has logged, and is sent proposals
   * from the moment when a reconfiguration that makes it a voter is proposed.
   */
  reconfigurable: 128,
  /** If both sides announce it, each sends HEARTBEAT several times a second once the learner serves, and expects the same of the other. */
  heartbeats: 256,
  /** The learner accepts STEPDOWN, and then joins the successor that it names without an election. */
  followsSuccessor: 512,
  /** The server accepts the files of a key-value store in place of the snapshot in a SNAP stream. */
  storeFiles: 1_024,
  /** If both sides announce it, each sends BACKLOG when its state changes. */
  backlogs: 2_048,
  /** The leader can prepare the writes of ClickHouse Keeper. An observer master passes the bit on. */
  keeperWrites: 4_096,
  /** The leader or observer master accepts a PING with the zxid −1 at any time, and does not count it as an answer. */
  unrequestedPings: 65_536,
  /** The leader adds a quarter of a tick to each session's timeout. An observer master passes the bit on. */
  expiryGrace: 131_072,
  /** The server can enforce grants. */
  grants: 262_144,
  /** Only in a notification: the sender enforces grants, and knows of a server that cannot. */
  needsGrants: 524_288,
  /** The follower accepts COMMITOFFER, and passes transactions on to no other server. */
  earlyCommits: 2_097_152,
  /** The leader bounds the transaction of a multi that exceeds `jute.maxbuffer`. An observer master passes the bit on. */
  longMultis: 4_194_304,
  /** In a notification: the sender has been in sync with a leader. */
  hasData: 16_777_216,
  /** In a notification or a learner's introduction: the sender's data is damaged, and it waits for a repair. */
  needsRepair: 33_554_432,
  /** The learner accepts DATAHOLDERS. */
  dataHolders: 268_435_456,
} as const

export interface LearnerInfo {
  readonly serverId: number
  /** 1 if the learner sent no version. */
  readonly protocolVersion: number
  /** Version of the learner's membership; undefined when none was sent. */
  readonly configVersion: Zxid | undefined
  /** Bits of {@link PeerCapability}, or undefined from Apache ZooKeeper servers. Sent only after a configVersion. */
  readonly capabilities: number | undefined
}

export function encodeLearnerInfo(info: LearnerInfo): Uint8Array {
  const writer = new JuteWriter(28)
  writer.writeLong(info.serverId)
  writer.writeInt(info.protocolVersion)
  if (info.configVersion !== undefined) {
    writer.writeLong(info.configVersion)
    writeCapabilities(writer, info.capabilities)
  }
  return writer.copy()
}

/**
 * @returns undefined if there is no server id: the data is null (servers before 3.3) or shorter than a long
 * @throws JuteError JUTE_LONG_RANGE
 */
export function decodeLearnerInfo(
  bytes: Uint8Array,
  start: number,
  end: number,
): LearnerInfo | undefined {
  if (start < 0 || end - start < 8) return undefined
  const reader = new JuteReader(bytes, start, end)
  return {
    serverId: reader.readLong(),
    protocolVersion: reader.remaining >= 4 ? reader.readInt() : 1,
    configVersion: reader.remaining >= 8 ? reader.readLong() : undefined,
    capabilities: readCapabilities(reader, start + 20),
  }
}

export interface LeaderInfo {
  readonly protocolVersion: number
  /** Bits of {@link PeerCapability}, or undefined from Apache ZooKeeper servers. */
  readonly capabilities: number | undefined
  readonly lineage?: Lineage | undefined
}

export function encodeLeaderInfo(info: LeaderInfo): Uint8Array {
  const writer = new JuteWriter(12)
  writer.writeInt(info.protocolVersion)
  writeCapabilities(writer, info.capabilities, info.lineage)
  return writer.copy()
}

/** @throws JuteError JUTE_TRUNCATED for null or short data */
export function decodeLeaderInfo(bytes: Uint8Array, start: number, end: number): LeaderInfo {
  const reader = readerOf(bytes, start, end)
  return {
    protocolVersion: reader.readInt(),
    capabilities: readCapabilities(reader, reader.position),
    ...lineageField(reader, reader.position),
  }
}

export function encodeDataHolders(serverIds: readonly number[]): Uint8Array {
  return encode(vector(long), serverIds)
}

/** @throws JuteError */
export function decodeDataHolders(
  bytes: Uint8Array,
  start: number,
  end: number,
): readonly number[] {
  return vector(long).decode(readerOf(bytes, start, end))
}

/** Encodes a currentEpoch, or −1 if the learner had already accepted the new epoch, in which case its reply is not a vote for it. */
export function encodeAckEpoch(currentEpoch: number): Uint8Array {
  return encode(int, currentEpoch)
}

/** @throws JuteError JUTE_TRUNCATED for null or short data */
export function decodeAckEpoch(bytes: Uint8Array, start: number, end: number): number {
  return readerOf(bytes, start, end).readInt()
}

/** Writes one session heartbeat (touch) into the data of a PING, between beginQuorumPacket and endQuorumPacket. */
export function writeTouch(writer: JuteWriter, session: SessionId, timeoutMs: number): void {
  writer.writeSessionId(session)
  writer.writeInt(timeoutMs)
}

/**
 * Calls `touch` for each session that a learner's PING reports.
 * @throws JuteError JUTE_TRUNCATED if the data ends inside an entry, after the earlier entries have been reported
 */
export function readTouches(
  bytes: Uint8Array,
  start: number,
  end: number,
  touch: (session: SessionId, timeoutMs: number) => void,
): void {
  if (start < 0) return
  const reader = new JuteReader(bytes, start, end)
  while (reader.remaining > 0) touch(reader.readSessionId(), reader.readInt())
}

export interface RevalidationRequest {
  readonly session: SessionId
  readonly timeoutMs: number
}

export const revalidationRequest: Codec<RevalidationRequest> = record({
  session: sessionId,
  timeoutMs: int,
})

export interface RevalidationReply {
  readonly session: SessionId
  readonly isValid: boolean
}

export const revalidationReply: Codec<RevalidationReply> = record({
  session: sessionId,
  isValid: boolean,
})

/** What a learner forwards to its leader for a client. */
export interface ForwardedRequestData {
  readonly session: SessionId
  /** The client's xid; 0 for createSession. */
  readonly cxid: number
  /** An OpCode; createSession and closeSession included. */
  readonly type: number
  /** The request's record as the client sent it: a view, valid as long as the packet's bytes are. */
  readonly body: Uint8Array
}

/** Writes a whole REQUEST packet. */
export function writeRequestPacket(
  writer: JuteWriter,
  request: ForwardedRequestData,
  identities: readonly Id[] | null,
): void {
  const begun = beginQuorumPacket(writer, PacketType.request, -1)
  writer.writeSessionId(request.session)
  writer.writeInt(request.cxid)
  writer.writeInt(request.type)
  writer.writeBytes(request.body)
  endQuorumPacket(writer, begun, identities)
}

/** @throws JuteError JUTE_TRUNCATED for null or short data */
export function decodeRequestData(
  bytes: Uint8Array,
  start: number,
  end: number,
): ForwardedRequestData {
  const reader = readerOf(bytes, start, end)
  return {
    session: reader.readSessionId(),
    cxid: reader.readInt(),
    type: reader.readInt(),
    body: bytes.subarray(reader.position, end),
  }
}

/** The length of the designated leader's id, which precedes the txn in INFORMANDACTIVATE and is all the data of COMMITANDACTIVATE. */
export const designatedLeaderLength = 8

export function encodeDesignatedLeader(serverId: number): Uint8Array {
  return encode(long, serverId)
}

/** @throws JuteError JUTE_TRUNCATED for null or short data */
export function decodeDesignatedLeader(bytes: Uint8Array, start: number, end: number): number {
  return readerOf(bytes, start, end).readLong()
}

function readerOf(bytes: Uint8Array, start: number, end: number): JuteReader {
  return start < 0 ? new JuteReader(bytes, 0, 0) : new JuteReader(bytes, start, end)
}
