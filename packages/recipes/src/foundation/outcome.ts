/** Decides whether and when to retry a call that has failed. */
import { type SessionId, ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client/core'
import type { BytesClient } from './bytes-client.ts'

export function codeOf(error: unknown): ZooKeeperErrorCode | undefined {
  return error instanceof ZooKeeperError ? error.code : undefined
}

/** Whether the server may have applied the call, and the outcome is unknown. */
export function mayHaveBeenApplied(error: unknown): boolean {
  return error instanceof ZooKeeperError && error.applied === 'unknown'
}

/** Whether the error is transient, such as a lost connection or a busy server, and the session may still be alive. */
export function isTransient(error: unknown): boolean {
  const code = codeOf(error)
  return code !== undefined && transientCodes.has(code)
}

/**
 * Like {@link isTransient}, for callers that retry indefinitely. It includes read-only servers, which accept writes again once they have disk
 * space or a leader.
 */
export function isTransientOrReadOnly(error: unknown): boolean {
  return isTransient(error) || codeOf(error) === 'NotReadOnly'
}

/** Whether the session that the call was made in has ended. */
export function isSessionOver(error: unknown): boolean {
  const code = codeOf(error)
  return code === 'SessionExpired' || code === 'Closed'
}

const transientCodes: ReadonlySet<ZooKeeperErrorCode> = new Set<ZooKeeperErrorCode>([
  'ConnectionLoss',
  'OperationTimeout',
  'Overloaded',
  'RequestTimeout',
  'SessionMoved',
  'ThrottledOp',
])

const pauseMsMin = 50

/**
 * The pause before retrying a call after a transient error. A client with too many pending calls rejects new ones immediately (Overloaded).
 * Retrying without a pause would keep the event loop from reading any reply, and so would never end.
 */
export async function pauseBeforeRetry(zk: BytesClient): Promise<void> {
  const { clock, random } = zk.world
  const delayMs = pauseMsMin * (1 + random.next())
  await new Promise<void>((resolve) => void clock.wakeAfter(delayMs, resolve))
}

/** The session ID, unsigned for comparison with ephemeral owners. Undefined before there is a session. */
export function sessionOf(zk: BytesClient): SessionId | undefined {
  const id = zk.sessionId
  return id === undefined ? undefined : (BigInt.asUintN(64, id) as SessionId)
}

/** Whether the call failed because its session expired, and that session has been renewed. */
export function isInNextSession(zk: BytesClient, error: unknown): boolean {
  return codeOf(error) === 'SessionExpired' && zk.state !== 'expired' && zk.state !== 'closed'
}
