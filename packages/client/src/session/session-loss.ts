/** Explains why a session was lost, from the client's timers, the server's reason and any pause of this process. */
import { SessionRefusal } from '@quorate/protocol/client/connect-records'
import { formatDuration } from '@quorate/protocol/platform/message-parts'
import type { ServerAddress } from '../world.ts'

/** Why a session was lost. */
export type SessionLossReason =
  /** No server responded for 4/3 of the session timeout. By then the leader has expired the session. */
  | 'silence'
  /** Like `silence`, but servers accepted connections and then closed them, as servers without a leader do. */
  | 'notServing'
  /** The client could not log in again, and gave the session up. The servers expire it within one more timeout. */
  | 'loginFailed'
  /** A recipe was not allowed to delete a node that blocks other clients, and gave the session up in the same way. */
  | 'removalDenied'
  /** This process was paused for at least half of the session timeout, and the session expired. */
  | 'stall'
  /** The leader expired the session because it received no heartbeat within the session timeout. */
  | 'expiredByServer'
  /** Another client with the session's password closed it. The server reported this, or the session ended too soon to have expired. */
  | 'closedElsewhere'
  /** The session was local to one server (`localSessionsEnabled`), which became unreachable or discarded it. */
  | 'localToServer'
  /** The session to take over does not exist, or its password is wrong. */
  | 'unknownToServer'

/** The observations from which the reason for a session loss is derived. Times are in milliseconds. */
export interface SessionLossEvidence {
  /** The server that rejected the session, if any. */
  readonly refusedBy: ServerAddress | undefined
  /** The server's reason, a `SessionRefusal` value. Apache ZooKeeper gives none. */
  readonly refusal: number | undefined
  /** Whether this client ever held the session. */
  readonly wasHeld: boolean
  /** Whether a server accepted a connection in the last round of attempts, but neither resumed nor rejected the session. */
  readonly isTurnedAway: boolean
  /** Whether a login has failed since the last established connection. */
  readonly hasLoginFailed?: boolean
  /** The node that the client gave the session up for. */
  readonly blockingPath?: string
  readonly timeoutMs: number
  /** The time since the last data from a server. */
  readonly silentMs: number
  /** The time since the latest answered request was sent. The servers may have received nothing since then. */
  readonly unansweredMs: number
  /** The longest recent pause of this process. */
  readonly stallMs: number
  /** The failure of the last connection or connection attempt. */
  readonly cause: unknown
}

/** Explains why a session was lost. It is the `cause` of a `SessionExpired` error and of the change to the state `'expired'`. */
export class SessionLoss extends Error {
  override readonly name = 'SessionLoss'
  readonly reason: SessionLossReason
  /** The time since the last data from a server, in milliseconds. */
  readonly silentMs: number
  /** The longest recent pause of this process in milliseconds, or 0 if there was none. */
  readonly stallMs: number
  /** The server that rejected the session, if any. */
  readonly server: ServerAddress | undefined

  constructor(evidence: SessionLossEvidence) {
    const reason = reasonOf(evidence)
    super(sentence(reason, evidence), evidence.cause === undefined ? {} : { cause: evidence.cause })
    this.reason = reason
    this.silentMs = Math.round(evidence.silentMs)
    this.stallMs = Math.round(evidence.stallMs)
    this.server = evidence.refusedBy
  }
}

function reasonOf(evidence: SessionLossEvidence): SessionLossReason {
  if (evidence.blockingPath !== undefined) return 'removalDenied'
  if (!evidence.wasHeld && evidence.refusedBy !== undefined) return 'unknownToServer'
  if (evidence.refusal === SessionRefusal.closed) return 'closedElsewhere'
  if (evidence.stallMs >= evidence.timeoutMs / 2) return 'stall'
  if (evidence.hasLoginFailed === true) return 'loginFailed'
  if (evidence.refusedBy === undefined) return evidence.isTurnedAway ? 'notServing' : 'silence'
  if (isOverdue(evidence) || evidence.refusal === SessionRefusal.expired) return 'expiredByServer'
  return evidence.refusal === SessionRefusal.local ? 'localToServer' : 'closedElsewhere'
}

/** Whether the session can have expired, by the clock of this process. */
function isOverdue({ unansweredMs, timeoutMs }: SessionLossEvidence): boolean {
  return unansweredMs >= timeoutMs
}

function sentence(reason: SessionLossReason, evidence: SessionLossEvidence): string {
  const { timeoutMs, silentMs, stallMs, refusedBy, refusal } = evidence
  const server = refusedBy === undefined ? 'a server' : `${refusedBy.host}:${refusedBy.port}`
  const timeout = `the session timeout is ${formatDuration(timeoutMs)}`
  const silent = `no server responded for ${formatDuration(silentMs)} (${timeout})`
  const heard = `although a server responded ${formatDuration(silentMs)} ago`
  switch (reason) {
    case 'silence':
      return `${silent}. Check the network and the servers`
    case 'notServing':
      return `${silent}. Connections were accepted, but the session was not resumed. This happens when the servers have no leader, when their data is older than what this client has seen, or when a proxy reaches no server. Check that a majority of the servers are running and can reach each other`
    case 'loginFailed':
      return `the client could not log in again for ${formatDuration(silentMs)} (${timeout}). Check whether its password was rotated or its user was revoked`
    case 'removalDenied':
      return `the client gave it up, because it may not delete ${evidence.blockingPath}, which blocks other clients. Check its grants and the ACL of the parent`
    case 'stall':
      return `this process was paused for at least ${formatDuration(stallMs)} (${timeout}). Find what blocks its event loop, or request a longer timeout`
    case 'expiredByServer':
      return isOverdue(evidence)
        ? `${server} expired the session: no request was answered for ${formatDuration(evidence.unansweredMs)} (${timeout})`
        : `${server} expired the session ${heard}: the leader received no heartbeat in time (${timeout}). Either this machine was suspended, or that server was partitioned from the leader. An administrator can also end a session`
    case 'closedElsewhere':
      return refusal === SessionRefusal.closed
        ? `${server} reports that another client with the session's password closed it`
        : `${server} does not know the session ${heard}. Another client with its password closed it, it expired while this machine was suspended, or the servers lost their data`
    case 'localToServer':
      return `${server} does not know the session: ${localOnly}. With localSessionsUpgradingEnabled=true, creating an ephemeral node makes the session global`
    default:
      return `${server} rejected the session to take over: ${takeoverRefusalText(refusal)}`
  }
}

const localOnly =
  'with localSessionsEnabled=true a session exists only on the server that created it, until that server stops or loses its leader'

/** @param refusal one of SessionRefusal, or undefined */
function takeoverRefusalText(refusal: number | undefined): string {
  switch (refusal) {
    case SessionRefusal.expired:
      return 'it has expired'
    case SessionRefusal.closed:
      return 'it was closed'
    case SessionRefusal.wrongPassword:
      return 'the password is wrong'
    case SessionRefusal.local:
      return localOnly
    default:
      return 'it does not exist, or the password is wrong'
  }
}
