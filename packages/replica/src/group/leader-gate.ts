/** Connects a leader's write pipeline with the rules of its group. Each check returns an ErrorCode. */
import { endedFenceCxid } from '@quorate/consensus/parts/log/takeover-fence'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { type SessionId, sessionIdOf } from '@quorate/protocol/txn/zxid'
import type { Preparer } from '@quorate/tree/prepare/preparer'
import type { Tree } from '@quorate/tree/tree'
import { serverWrite, type Write } from '../requests/write.ts'
import type { WritePipeline } from '../requests/write-pipeline.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import { Session, type SessionTracker } from '../sessions/session-tracker.ts'
import type { GroupMode } from './group-mode.ts'
import type { GroupLeader, LaneClaim, LeaderRules, PrepareTxn } from './leader-rules.ts'

export interface GateParts {
  readonly mode: GroupMode
  readonly host: AuthorityHost
  readonly tree: Tree
  readonly pipeline: WritePipeline
  readonly sessions: SessionTracker
}

/** The default for a connection that does not come through a gateway. */
const noClaim: LaneClaim = { generation: 0, token: '' }
const noSession = new Session(0n as SessionId, 0)

export class LeaderGate implements GroupLeader {
  readonly tree: Tree
  readonly preparer: Preparer
  readonly rules: LeaderRules
  readonly #parts: GateParts
  /** Sessions that are closing, but whose closeSession `LeaderRules.admitClose` has postponed. */
  readonly #postponed = new Set<SessionId>()

  constructor(parts: GateParts) {
    this.#parts = parts
    this.tree = parts.tree
    this.preparer = parts.pipeline.preparer
    this.rules = parts.mode.leadingStarted(this)
  }

  get nowMs(): number {
    return this.#parts.host.nowMs
  }

  hasSession(id: SessionId): boolean {
    return this.#parts.sessions.get(id)?.isClosing === false || this.#postponed.has(id)
  }

  propose(prepare: PrepareTxn): void {
    const { pipeline, host } = this.#parts
    pipeline.submitPrepared(serverWrite(OpCode.partition, noSession, host.wallMs), prepare)
  }

  closeSession(id: SessionId): void {
    const { pipeline, sessions, host } = this.#parts
    const session = sessions.get(id) ?? new Session(id, 0)
    const write = serverWrite(OpCode.closeSession, session, host.wallMs)
    this.#postponed.delete(id)
    sessions.setClosing(session)
    // Use a non-zero cxid unless the session has expired, because learners report a closeSession with cxid 0 as an expiry.
    pipeline.closeSession(session.isExpired ? write : { ...write, xid: endedFenceCxid })
  }

  command(write: Write, body: Uint8Array): void {
    this.#parts.pipeline.submitPrepared(write, this.rules.command(body))
  }

  /** Leaves the reader where it was. */
  writeError(write: Write, claim: LaneClaim | undefined, reader: JuteReader): number {
    const id = sessionIdOf(write.session.idHigh, write.session.idLow)
    if (this.#parts.mode.isRoot && this.#parts.sessions.get(id)?.isClosing !== false)
      return ErrorCode.SessionExpired
    const { position } = reader
    const context = this.#parts.pipeline.contextOf(write)
    const err = this.rules.admit(id, claim ?? noClaim, write.type, reader, context)
    reader.position = position
    return err
  }

  /** Checks a client's request to close its session. */
  closeError(id: SessionId, claim: LaneClaim | undefined): number {
    if (!this.#parts.mode.isRoot) return ErrorCode.Unimplemented
    const err = this.rules.admitClose(id, claim ?? noClaim)
    if (err === ErrorCode.Ok) this.#postponed.delete(id)
    return err
  }

  /** Whether the closeSession of an expired session may be proposed now. */
  mayExpire(id: SessionId): boolean {
    if (this.rules.admitClose(id, undefined) === ErrorCode.Ok) return true
    this.#postponed.add(id)
    return false
  }
}
