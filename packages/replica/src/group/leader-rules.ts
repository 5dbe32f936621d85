/** The decisions that the leader of a group leaves to the partition package. Each election creates a new instance. */
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Preparer } from '@quorate/tree/prepare/preparer'
import type { RequestContext } from '@quorate/tree/prepare/request-context'
import type { Tree } from '@quorate/tree/tree'

/** Identifies the lane (one client's connection to this group, relayed by a gateway) through which a write came. */
export interface LaneClaim {
  /** How many times the session had reconnected when this connection was opened. */
  readonly generation: number
  /** Unique to the relayed connection. It changes when that connection is reset. */
  readonly token: string
}

/** Writes one transaction with the leader's preparer. */
export type PrepareTxn = (context: RequestContext, writer: JuteWriter) => void

export interface GroupLeader {
  readonly tree: Tree
  /** Turns requests into transactions, against the tree as it will be once the proposals in flight are applied. */
  readonly preparer: Preparer
  /** The monotonic clock. */
  readonly nowMs: number
  /** Whether the session exists and its closeSession has not been proposed. Always false in a data group. */
  hasSession(id: SessionId): boolean
  /** Proposes a transaction that no request waits for. */
  propose(prepare: PrepareTxn): void
  /** Proposes a closeSession, which deletes the session's ephemerals. In the root group it also ends the session. */
  closeSession(id: SessionId): void
}

export interface LeaderRules {
  /**
   * Decides a command. It may call `propose` and `closeSession`, whose transactions come first.
   * @param body valid until the returned function has been called
   * @returns a function that writes the command's own transaction, which carries its result
   */
  command(body: Uint8Array): PrepareTxn
  /**
   * Decides whether to accept a client's write. Called for every write except closeSession and sync.
   * @param reader positioned at the request's record. The caller restores its position. A JuteError may be thrown
   * @returns Ok, or the error with which the request fails
   */
  admit(
    session: SessionId,
    claim: LaneClaim,
    type: number,
    reader: JuteReader,
    context: RequestContext,
  ): number
  /**
   * A session of the root group is to end. With Ok, the leader proposes its closeSession next.
   * @param claim undefined if the session has expired. If that is refused, the leader stops timing the session, and the rules have to
   *   call `closeSession` eventually
   */
  admitClose(session: SessionId, claim: LaneClaim | undefined): number
  /** Whether the cleaner may delete this container, TTL node or orphaned ephemeral now. */
  mayClean(path: Uint8Array): boolean
  /** Proposals up to `zxid` have been applied. */
  applied(zxid: Zxid): void
}
