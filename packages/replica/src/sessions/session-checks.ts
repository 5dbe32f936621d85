/** The checks that a leader makes of a write's session before it proposes the write. Each returns an ErrorCode. */
import { endedFenceCxid } from '@quorate/consensus/parts/log/takeover-fence'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
} from '@quorate/protocol/txn/zxid'
import { RequestCheck } from '@quorate/tree/prepare/request-check'
import type { Tree } from '@quorate/tree/tree'
import type { ReplicaOptions } from '../replica-options.ts'
import type { Write } from '../requests/write.ts'
import type { LocalSessions } from './local-sessions.ts'
import type { SessionIds } from './session-ids.ts'
import type { Session, SessionHalves, SessionTracker } from './session-tracker.ts'

export interface SessionChecksParts {
  readonly tree: Tree
  readonly options: ReplicaOptions
  readonly sessionIds: SessionIds
  readonly sessions: SessionTracker
  readonly locals: LocalSessions
}

/** Checks a global session for a write that came through `owner`, a connection or a learner. */
export function globalError(session: Session, owner: object): number {
  return session.isClosing ? ErrorCode.SessionExpired : ownerError(session, owner)
}

/** Checks the session's owner. A session without an owner is assigned to `owner`. */
export function ownerError(session: Session, owner: object): number {
  session.owner ??= owner
  return isSameOwner(session.owner, owner) ? ErrorCode.Ok : ErrorCode.SessionMoved
}

/** Whether the session is alive and has moved away from `owner`. */
export function hasMoved(session: Session | undefined, owner: object): boolean {
  return session?.owner !== undefined && !isSameOwner(session.owner, owner) && !session.isClosing
}

/** A learner that connects again keeps its sessions, because it has held their connections. */
function isSameOwner(one: object, other: object): boolean {
  return (
    one === other || ('serverId' in one && 'serverId' in other && one.serverId === other.serverId)
  )
}

/**
 * Whether the log records the session of a held connection as its client knows it. A new leader takes the timeout from there.
 * Only the root group of a partitioned ensemble has sessions.
 */
export function isLogged({ id, timeoutMs }: Session, tree: Tree, options: ReplicaOptions): boolean {
  return options.group?.isRoot === false || tree.timeoutMsBySession.get(id) === timeoutMs
}

export class SessionChecks {
  readonly #parts: SessionChecksParts
  readonly #check = new RequestCheck()

  constructor(parts: SessionChecksParts) {
    this.#parts = parts
  }

  /** Whether no further write of the session can be accepted. */
  isOver(id: SessionId): boolean {
    const known = this.#parts.sessions.get(id)
    if (known !== undefined) return known.isClosing
    return !this.#mayBeLocal({ idHigh: sessionIdHigh(id), idLow: sessionIdLow(id) })
  }

  /**
   * Checks a forwarded write whose session is not global. The session has either ended or is local to one server, and a local session
   * cannot own a node. It may even be local to this leader, if its client thinks the session is lost and asks about it through a learner.
   */
  foreignError(write: Write, reader: JuteReader): number {
    if (!this.#mayBeLocal(write.session) || this.#hasEnded(write)) return ErrorCode.SessionExpired
    if (write.type === OpCode.reconfig) return ErrorCode.Ok
    return this.createsEphemeral(write.type, reader) ? ErrorCode.SessionExpired : ErrorCode.Ok
  }

  /** Leaves the reader where it was. */
  createsEphemeral(type: number, reader: JuteReader): boolean {
    const start = reader.position
    const isEphemeral = this.#check.createsEphemeral(type, reader)
    reader.position = start
    return isEphemeral
  }

  /** Whether a session that is not global may be alive as a local session, of this server or of another. */
  #mayBeLocal({ idHigh, idLow }: SessionHalves): boolean {
    const { options, sessionIds, locals } = this.#parts
    if (!options.localSessionsEnabled) return false
    return !sessionIds.isOwn(idHigh) || locals.mayWrite(sessionIdOf(idHigh, idLow))
  }

  /**
   * Compatibility: with localSessionsEnabled, an Apache ZooKeeper leader mistakes a session that has ended for a local one, and applies its
   * late writes although other clients may hold its locks by then. Quorate refuses them for as long as it remembers the end. That record is
   * bounded, so it is not used to promise a client that no write of the session can follow.
   */
  #hasEnded({ session, xid }: Write): boolean {
    const id = sessionIdOf(session.idHigh, session.idLow)
    return xid !== endedFenceCxid && this.#parts.tree.endOf(id) !== undefined
  }
}
