/** Why a session was lost: what was heard last, what a server says of its end, and whether this process slept. */
import { SessionRefusal } from '@quorate/protocol'
import type { ServerAddress } from './world.ts'

export type SessionLossReason =
  /** No server was heard for 4/3 of the timeout; by then a leader has expired the session. */
  | 'silence'
  /** The same, though connections were taken: no session was given on them, as by servers that have no leader. */
  | 'notServing'
  /** This process stood still for longer than half of the timeout, and the session expired meanwhile. */
  | 'stall'
  /** A server expired the session: the leader had not heard of it for its timeout. */
  | 'expiredByServer'
  /** Whoever has its password closed it: a server says so, or was heard so lately that the session can hardly have expired. */
  | 'closedElsewhere'
  /** Only the server that gave the session knew of it (`localSessionsEnabled`): it could not be reached any more, or has forgotten it. */
  | 'localToServer'
  /** The session that was to be taken over does not exist, or has another password. */
  | 'unknownToServer'

/** What the session saw of its own end. Times are in ms. */
export interface SessionLossEvidence {
  /** The server that said that there is no such session, if one did. */
  readonly refusedBy: ServerAddress | undefined
  /** Why, as one of SessionRefusal, where that server says it; Apache's don't. */
  readonly refusal: number | undefined
  /** Whether this client ever held the session. */
  readonly wasHeld: boolean
  /** Whether a server took the connection in the last round of dials, and neither gave the session nor could say that it is over. */
  readonly isTurnedAway: boolean
  readonly timeoutMs: number
  /** How long ago a server was last heard. */
  readonly silentMs: number
  /** How long ago the latest request went out that a server has answered: no server need have heard of the session since. */
  readonly unansweredMs: number
  /** The longest time for which this process stood still of late. */
  readonly stallMs: number
  /** Why the last connection or dial failed. */
  readonly cause: unknown
}

/** The `cause` of a ZooKeeperError SessionExpired, and of the state 'expired'. */
export class SessionLoss extends Error {
  override readonly name = 'SessionLoss'
  readonly reason: SessionLossReason
  /** How long no server had been heard, in ms. */
  readonly silentMs: number
  /** How long this process stood still, in ms; 0 if it did not. */
  readonly stallMs: number
  /** The server that said that there is no such session. */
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
  if (!evidence.wasHeld && evidence.refusedBy !== undefined) return 'unknownToServer'
  if (evidence.refusal === SessionRefusal.closed) return 'closedElsewhere'
  if (evidence.stallMs >= evidence.timeoutMs / 2) return 'stall'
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
  const timeout = `a timeout of ${seconds(timeoutMs)}`
  const silent = `no server was heard for ${seconds(silentMs)} of ${timeout}`
  const heard = `though a server was heard ${seconds(silentMs)} ago`
  switch (reason) {
    case 'silence':
      return `${silent}. Look at the network and at the servers`
    case 'notServing':
      return `${silent}: connections were taken, and no session was given. So it is with servers that have no leader, or whose data is older than what this client has seen, and with proxies that reach no server. Look for what keeps a majority of the servers from running and reaching each other`
    case 'stall':
      return `this process stood still for at least ${seconds(stallMs)} of ${timeout}. Look for what blocks its event loop, or ask for a longer timeout`
    case 'expiredByServer':
      return isOverdue(evidence)
        ? `${server} has expired it: no server had answered for ${seconds(evidence.unansweredMs)} of ${timeout}`
        : `${server} has expired it ${heard}: the leader had not heard of it for ${timeout}. This machine slept, and its clock too, or that server was cut off from the leader`
    case 'closedElsewhere':
      return refusal === SessionRefusal.closed
        ? `another client that had its password has closed it, as ${server} says`
        : `${server} does not know it ${heard}: another client with its password closed it, it expired while this machine slept, and its clock too, or the servers lost their data`
    case 'localToServer':
      return `${server} does not know it: ${localOnly}. The first ephemeral node makes it known to all, with localSessionsUpgradingEnabled=true`
    default:
      return `${server} does not give the session that was to be taken over: ${whyNotGiven(refusal)}`
  }
}

const localOnly =
  'with localSessionsEnabled=true only the server that gave a session knows it, until it stops or loses its leader'

/** @param refusal one of SessionRefusal, or undefined */
function whyNotGiven(refusal: number | undefined): string {
  switch (refusal) {
    case SessionRefusal.expired:
      return 'it has expired'
    case SessionRefusal.closed:
      return 'it was closed'
    case SessionRefusal.wrongPassword:
      return 'it has another password'
    case SessionRefusal.local:
      return localOnly
    default:
      return 'it is unknown, or has another password'
  }
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}
