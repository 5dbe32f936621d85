/** What takes the place of a lost session, when that is asked for: a new one, with what the lost one had. */
import type { SessionId } from '@quorate/protocol'
import type { KeptEphemerals, UnrestoredNode } from './kept-ephemerals.ts'
import type { Pauses } from '../connection/pauses.ts'
import type { Session } from './session.ts'
import type { Random } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** Describes the replacement of an expired session by a new one. */
export interface SessionRenewal {
  readonly sessionId: SessionId
  readonly previousSessionId: SessionId
  /** A `SessionLoss` that explains why the previous session ended. */
  readonly cause: unknown
  /** The nodes created with `keep` that could not be recreated, for example because another client has taken the path. */
  readonly unrestored: readonly UnrestoredNode[]
  /** @deprecated Use {@link unrestored}. */
  readonly unkept: readonly UnrestoredNode[]
}

export interface LostSession {
  readonly id: SessionId
  readonly cause: unknown
}

/** Rebuilds what the application needs beside its kept ephemerals and its watches. */
export type Rebuild = (renewal: SessionRenewal) => Promise<void> | void

export interface RenewalParts {
  readonly lost: LostSession
  /** The new session, which is being opened. */
  readonly session: Session
  /** Resolves to whether a server has taken the session; false when it is over before that. */
  readonly connected: Promise<boolean>
  readonly kept: KeptEphemerals
  readonly pauses: Pauses
}

export interface Rebuilding {
  readonly session: Session
  readonly random: Random
  readonly pauses: Pauses
}

const rebuildPauseMsFirst = 50
const rebuildPauseMsMax = 5000

/** Puts the kept ephemerals back, asking for them at once. Resolves to undefined if the session was lost again meanwhile. */
export async function renew(parts: RenewalParts): Promise<SessionRenewal | undefined> {
  const { session, lost, pauses, kept } = parts
  const restored = kept.restore({ session, previousSessionId: lost.id, pauses })
  session.open()
  const isConnected = await parts.connected
  const unrestored = await restored
  const { identity } = session
  if (!isConnected || identity === undefined || isOver(session)) return undefined
  return {
    sessionId: identity.id,
    previousSessionId: lost.id,
    cause: lost.cause,
    unrestored,
    unkept: unrestored,
  }
}

/**
 * Runs the application's hook; again while it fails with what a later try may not, and the session lives.
 * @throws what the hook threw last
 */
export async function rebuilt(
  hook: () => Promise<void>,
  { session, random, pauses }: Rebuilding,
): Promise<void> {
  let pauseMs = rebuildPauseMsFirst
  while (!isOver(session)) {
    try {
      await hook()
      return
    } catch (error) {
      if (isOver(session)) return
      if (!(error instanceof ZooKeeperError) || !error.retryable) throw error
    }
    const delayMs = pauseMs * (0.5 + random.next() / 2)
    await pauses.wait(delayMs)
    pauseMs = Math.min(rebuildPauseMsMax, pauseMs * 2)
  }
}

function isOver({ state }: Session): boolean {
  return state === 'expired' || state === 'closed'
}
