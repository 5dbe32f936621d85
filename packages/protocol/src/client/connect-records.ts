/** The first frame of a connection in each direction, and the headers of all later ones. */
import { boolean, buffer, type Codec, int, record, sessionId, zxid } from '../jute/codec.ts'
import { readInt32 } from '../jute/bytes.ts'
import type { JuteReader } from '../jute/jute-reader.ts'
import type { JuteWriter } from '../jute/jute-writer.ts'
import type { SessionId, Zxid } from '../txn/zxid.ts'

/**
 * Bit flags for Quorate's extensions to the Apache ZooKeeper protocol. A client appends its capabilities to the ConnectRequest, where
 * Apache ZooKeeper servers ignore them. Only then does the server append the capabilities that both support to its ConnectResponse, because
 * the Apache C client requires an exact length. Unknown bits and trailing bytes are reserved for later versions.
 *
 *     int magic ("Quor") · int capabilities
 *
 * A server that supports {@link OpCode.outcomes} then adds
 *
 *     int writesMax · long zxid
 *
 * A server that reports why it refuses a session ends each refusal with
 *
 *     int refusal
 */
export const Capability = {
  /** OpCode.linearizableRead. */
  linearizableReads: 1,
  /** OpCode.outcomes. */
  outcomes: 2,
  /** {@link SessionRefusal}. */
  refusals: 4,
  /** OpCode.getNodeType. */
  nodeTypes: 8,
  /** OpCode.getChildrenPage. */
  childPages: 16,
  /** OpCode.deleteSubtree. */
  subtreeDeletes: 32,
  /** The server accepts `proofs` in an OutcomesRequest about the client's current session. */
  outcomeProofs: 64,
  /** The server may send a {@link MoveNotice}. */
  moves: 128,
  /** The server is partitioned: the zxids of its replies and events do not order all transactions. Other servers leave this bit out. */
  partitioned: 256,
  /** OpCode.readChanges and OpCode.getHistory. */
  changes: 512,
  /** The client's capabilities are followed by `string name`. Servers leave this bit out. */
  named: 1_024,
  /** The operations of ClickHouse Keeper. Its writes fail with Unimplemented while the leader does not know them. */
  keeperApi: 2_048,
  /** Only between a gateway and a group: the client expects Keeper's encoding of a multiRead. */
  keeperReplies: 4_096,
  /** OpCode.listWithData does not make the server wait for its disk. */
  keeperScans: 8_192,
  /** OpCode.getSubtreeHistory. */
  subtreeHistory: 16_384,
  /** A multi may contain OpCode.checkStat without `keeperApi`. It fails with Unimplemented while the leader does not know that. */
  statChecks: 32_768,
  /** OpCode.forgetHistory. */
  forgetting: 65_536,
  /** The client marks the writes of a burst, so the server may allow it more unanswered writes. See `bursts.ts`. */
  bursts: 131_072,
  /** OpCode.getNode. */
  nodeReads: 262_144,
} as const

/**
 * Asks the client to continue its session on another server. The server sends it unrequested, after a reply header with `Xid.move`, the
 * zxid −1 and no error, and keeps serving the connection. Trailing bytes are reserved for later versions.
 *
 *     boolean isFinal
 */
export interface MoveNotice {
  /** Whether the server will soon close the connection. If not, a client that finds no other server stays. */
  readonly isFinal: boolean
}

export const moveNotice: Codec<MoveNotice> = record({ isFinal: boolean })

/** Why a server refuses to resume a session. */
export const SessionRefusal = {
  /** The server does not know the reason, or no longer knows it. */
  unknown: 0,
  /** A leader expired the session after hearing nothing from it for its timeout. */
  expired: 1,
  /** A client that had the session's password closed it. */
  closed: 2,
  wrongPassword: 3,
  /** The server has no record of the session and local sessions are enabled, so only the server that created it may have known it. */
  local: 4,
} as const

/** int protocolVersion · long lastZxidSeen · int timeOut · long sessionId · buffer passwd [· boolean readOnly [· capabilities [· name]]] */
export interface ConnectRequest {
  readonly protocolVersion: number
  readonly lastZxidSeen: Zxid
  /** The requested session timeout in ms. */
  readonly timeOut: number
  /** 0 for a new session. */
  readonly sessionId: SessionId
  readonly passwd: Uint8Array | null
  /** Undefined for clients older than 3.4, which do not send the byte. */
  readonly readOnly: boolean | undefined
  /** Bits of {@link Capability}, absent if the client announces none. They can be sent only after the readOnly byte. */
  readonly capabilities?: number
  /** What the client calls itself. It is sent only with `Capability.named`, and ignored if it has more than 256 bytes. */
  readonly name?: string
}

const nameBytesMax = 256
const plainConnectRequest = withOptionalEnd(
  record({ protocolVersion: int, lastZxidSeen: zxid, timeOut: int, sessionId, passwd: buffer }),
)

export const connectRequest: Codec<ConnectRequest> = {
  encode(writer, value) {
    plainConnectRequest.encode(writer, value)
    if (isNamed(value) && value.name !== undefined) writer.writeString(value.name)
  },
  decode(reader) {
    const plain = plainConnectRequest.decode(reader)
    if (!isNamed(plain) || reader.remaining < 4) return plain
    const length = readInt32(reader.bytes, reader.position)
    const hasName = length > 0 && length <= Math.min(nameBytesMax, reader.remaining - 4)
    return hasName ? { ...plain, name: reader.readString()! } : plain
  },
}

function isNamed({ readOnly, capabilities = 0 }: OptionalEnd): boolean {
  return readOnly !== undefined && (capabilities & Capability.named) !== 0
}

/** int protocolVersion · int timeOut · long sessionId · buffer passwd [· boolean readOnly [· capabilities [· outcome terms] [· refusal]]] — no reply header */
export interface ConnectResponse {
  readonly protocolVersion: number
  /** Negotiated session timeout in ms; 0 when the session is refused. */
  readonly timeOut: number
  readonly sessionId: SessionId
  readonly passwd: Uint8Array | null
  /** Sent only if the request had this byte, because the Apache C client requires an exact length. */
  readonly readOnly: boolean | undefined
  /** Bits of {@link Capability}, sent only if the client announced its own. */
  readonly capabilities?: number
  /** Sent only if both sides support Capability.outcomes. */
  readonly outcomes?: OutcomeTerms
  /** One of {@link SessionRefusal}; with Capability.refusals only, when the session is refused. */
  readonly refusal?: number
}

/** The conditions that a client must observe so that it can look up the outcome of each of its writes. */
export interface OutcomeTerms {
  /** How many writes may be unanswered at a time. */
  readonly writesMax: number
  /** The server's last zxid. Every write sent on this connection is ordered after it. */
  readonly zxid: Zxid
}

const outcomeTerms = record({ writesMax: int, zxid })
const outcomeTermsLength = 12

const plainConnectResponse = withOptionalEnd(
  record({ protocolVersion: int, timeOut: int, sessionId, passwd: buffer }),
)

export const connectResponse: Codec<ConnectResponse> = {
  encode(writer, value) {
    plainConnectResponse.encode(writer, value)
    if (value.outcomes !== undefined) outcomeTerms.encode(writer, value.outcomes)
    if (value.refusal !== undefined) writer.writeInt(value.refusal)
  },
  decode(reader) {
    const plain = plainConnectResponse.decode(reader)
    const { capabilities = 0, timeOut } = plain
    const hasTerms =
      (capabilities & Capability.outcomes) !== 0 && reader.remaining >= outcomeTermsLength
    const outcomes = hasTerms ? { outcomes: outcomeTerms.decode(reader) } : {}
    const hasRefusal =
      (capabilities & Capability.refusals) !== 0 && timeOut <= 0 && reader.remaining >= 4
    return { ...plain, ...outcomes, ...(hasRefusal ? { refusal: reader.readInt() } : {}) }
  },
}

/** int xid · int type */
export interface RequestHeader {
  readonly xid: number
  readonly type: number
}

export const requestHeader: Codec<RequestHeader> = record({ xid: int, type: int })

/** int xid · long zxid · int err; the response record follows only if err is 0 */
export interface ReplyHeader {
  readonly xid: number
  readonly zxid: Zxid
  readonly err: number
}

export const replyHeader: Codec<ReplyHeader> = record({ xid: int, zxid, err: int })

/** Bytes of a ReplyHeader. */
export const replyHeaderLength = 16

interface OptionalEnd {
  readonly readOnly: boolean | undefined
  readonly capabilities?: number
}

function withOptionalEnd<T extends object>(inner: Codec<T>): Codec<T & OptionalEnd> {
  return {
    encode(writer: JuteWriter, value) {
      inner.encode(writer, value)
      if (value.readOnly === undefined) return
      writer.writeBoolean(value.readOnly)
      if (value.capabilities === undefined) return
      writer.writeInt(capabilitiesMagic)
      writer.writeInt(value.capabilities)
    },
    decode(reader: JuteReader) {
      const known = inner.decode(reader)
      const readOnly = reader.remaining > 0 ? reader.readBoolean() : undefined
      const isExtended = reader.remaining >= 8 && reader.readInt() === capabilitiesMagic
      const end = isExtended ? { readOnly, capabilities: reader.readInt() } : { readOnly }
      return Object.assign(known, end)
    },
  }
}

/** "Quor" */
const capabilitiesMagic = 0x51_75_6f_72
