/** Applies the client's table of passing errors to the calls of recipes, and pauses between their attempts. */
import {
  type AbortSignalLike,
  type SessionId,
  type Stat,
  ZooKeeperError,
  type ZooKeeperErrorCode,
} from '@quorate/client/core'
import { callerOf } from '@quorate/client/calls/caller'
import { mayPass } from '@quorate/client/passing-errors'
import type { Pin } from '@quorate/client/session/session-remains'
import { hasEnded } from '@quorate/client/session/session-state'
import type { BytesClient } from './bytes-client.ts'
import { RecipeError } from './recipe-error.ts'

export { isTransient, mayPass, refusalOf, Setbacks } from '@quorate/client/passing-errors'
export { hasEnded } from '@quorate/client/session/session-state'
export { unless } from '@quorate/client/zookeeper-error'

export function codeOf(error: unknown): ZooKeeperErrorCode | undefined {
  return error instanceof ZooKeeperError ? error.code : undefined
}

/** Whether the server may have applied the call, and the outcome is unknown. */
export function mayHaveBeenApplied(error: unknown): boolean {
  return error instanceof ZooKeeperError && error.applied === 'unknown'
}

/** Whether a recipe should try again, in this session or the next. @param hasRun whether the servers have accepted its calls before */
export function mayResume(zk: BytesClient, error: unknown, hasRun: boolean): boolean {
  const isBlocked = error instanceof RecipeError && error.code === 'NotReleased'
  return (
    !hasEnded(zk) && (mayPass(error, hasRun) || codeOf(error) === 'SessionExpired' || isBlocked)
  )
}

/** Whether the session that the call was made in has ended. */
export function isSessionOver(error: unknown): boolean {
  const code = codeOf(error)
  return code === 'SessionExpired' || code === 'Closed'
}

/**
 * For the getters of a recipe, whose values would otherwise stay stale for ever.
 * @param error what ended the recipe, if anything did. It is not thrown if the application has closed the client.
 */
export function throwIfFailed(error: unknown): void {
  const isClosed = codeOf(error) === 'Closed' && (error as Error).cause === undefined
  if (error !== undefined && !isClosed) throw error
}

/** Keeps the client from closing the node's session after it has given that session up. */
export function pinOf(zk: BytesClient, path: string): Pin {
  const { shared, chroot } = callerOf(zk)
  return shared.pin({ server: chroot.toServer(path), client: path })
}

/** Resolves after the delay, or as soon as the signal aborts or the client ends, so that its timer keeps no process alive. */
export function pause(zk: BytesClient, delayMs: number, signal?: AbortSignalLike): Promise<void> {
  if (hasEnded(zk) || signal?.aborted) return Promise.resolve()
  return callerOf(zk).shared.pauses.wait(delayMs, signal)
}

const pauseMsMin = 50

/**
 * The pause before retrying a call after a transient error. A client with too many pending calls rejects new ones immediately (Overloaded).
 * Retrying without a pause would keep the event loop from reading any reply, and so would never end.
 */
export function pauseBeforeRetry(zk: BytesClient): Promise<void> {
  return pause(zk, pauseMsMin * (1 + zk.world.random.next()))
}

/** The session ID, unsigned for comparison with ephemeral owners. Undefined before there is a session. */
export function sessionOf(zk: BytesClient): SessionId | undefined {
  const id = zk.sessionId
  return id === undefined ? undefined : (BigInt.asUintN(64, id) as SessionId)
}

/** The session that owns the node, unsigned like {@link sessionOf}. */
export function ownerOf({ ephemeralOwner }: Stat): SessionId {
  return BigInt.asUintN(64, ephemeralOwner) as SessionId
}

/** Whether the call failed because its session expired, and that session has been renewed. */
export function isInNextSession(zk: BytesClient, error: unknown): boolean {
  return codeOf(error) === 'SessionExpired' && !hasEnded(zk)
}
