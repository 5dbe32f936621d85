/** A client's request, as far as the gateway has to understand it. */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Watch } from '../watches/lane-watches.ts'

/** A value of a connection's logical clock. It orders barriers, replies and events within the gateway. */
export type Moment = number

export type RequestKind =
  // These three may be pipelined with each other.
  | 'read'
  | 'write'
  | 'sync'
  /** Goes to the root group, alone: authentication, reconfiguration, closing the session, and unknown or malformed requests. */
  | 'exclusive'
  /** The gateway answers it, alone, from the replies of any number of groups. */
  | 'composite'

export class Request {
  /** The offsets of its frame in the connection's input, without the length. */
  readonly start: number
  readonly end: number
  readonly xid: number
  readonly type: number
  /** The type, or for a linearizable read the type of the read within. */
  operation: number
  kind: RequestKind = 'exclusive'
  /** The unit whose owner serves it. Undefined for the root group. */
  unit: string | undefined = undefined
  /** The watch that it sets, checks or removes. */
  watch: Watch | undefined = undefined
  /** For each operation of a write, the unit in which it sets a quota. Undefined if none does, or once that has been permitted. */
  limitedUnits: readonly (string | undefined)[] | undefined = undefined
  isMalformedRead = false
  receivedAtMs = 0
  /** When a write or sync was last sent to its group. */
  submittedAtMs: number | undefined = undefined
  /** The zxid in its group's reply. Set only while tracing. */
  zxid: number | undefined = undefined
  /** The group that has replied. Set only while tracing. */
  group: number | undefined = undefined
  /** The last event from another group that the client may have seen before it sent this request. */
  foreignEventAt: Moment = 0
  sentAt: Moment = 0
  /** Its unit left the group while it was in flight. */
  isUnitGone = false

  constructor(start: number, end: number, xid: number, type: number) {
    this.start = start
    this.end = end
    this.xid = xid
    this.type = type
    this.operation = type
  }

  /** The offset of the operation's record. */
  get bodyStart(): number {
    return this.start + (this.type === OpCode.linearizableRead ? 12 : 8)
  }

  get isPipelined(): boolean {
    return this.kind !== 'exclusive' && this.kind !== 'composite'
  }

  /** Whether its reply shows nothing of the tree. */
  get isAboutSession(): boolean {
    const { type } = this
    return type === OpCode.auth || type === OpCode.sasl || type === OpCode.closeSession
  }

  get restoresWatches(): boolean {
    return this.type === OpCode.setWatches || this.type === OpCode.setWatches2
  }

  /** Whether sending it twice could have another effect than sending it once. */
  get hasEffect(): boolean {
    return this.kind === 'write' || (this.kind === 'exclusive' && this.type !== OpCode.whoAmI)
  }
}
