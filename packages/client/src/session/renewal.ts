/** Replaces a lost session with a new one and restores its state. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { KeptEphemerals, UnrestoredNode } from './kept-ephemerals.ts'
import type { Pauses } from '../connection/pauses.ts'
import type { Session } from './session.ts'
import { hasEnded } from './session-state.ts'
import { isTransient, Setbacks } from '../passing-errors.ts'
import type { World } from '../world.ts'

/** Describes the replacement of an expired session by a new one. */
export interface SessionRenewal {
  readonly sessionId: SessionId
  readonly previousSessionId: SessionId
  /** A `SessionLoss` that explains why the previous session ended. */
  readonly cause: unknown
  /**
   * The nodes created with `keep` that could not be recreated, for example because another client has taken the path. After `NoAuth`,
   * `QuotaExceeded` or `SystemError`, the client keeps trying in the background.
   */
  readonly unrestored: readonly UnrestoredNode[]
}

export interface LostSession {
  readonly id: SessionId
  readonly cause: unknown
}

/** Rebuilds the application's state. The client itself restores the watches and the ephemeral nodes created with `keep`. */
export type Rebuild = (renewal: SessionRenewal) => Promise<void> | void

/** What follows the loss of a session. `default` renews it unless the application has plain ephemeral nodes. */
export type RenewalPolicy = 'default' | 'end' | 'renew' | Rebuild

export interface RenewalOptions {
  readonly lost: LostSession
  /** The new session, which is being opened. */
  readonly session: Session
  /** Resolves to true when a server accepts the session, or to false if the session ends first. */
  readonly connected: Promise<boolean>
  readonly kept: KeptEphemerals
  readonly world: World
  readonly pauses: Pauses
}

/** Opens the session, and first recreates the nodes created with `keep`. Resolves to undefined if this session is lost too. */
export async function renew(options: RenewalOptions): Promise<SessionRenewal | undefined> {
  const { session, lost, pauses, kept, world } = options
  const restored = kept.restore({ session, pauses, world })
  session.open()
  const isConnected = await options.connected
  const unrestored = await restored
  const { identity } = session
  if (!isConnected || identity === undefined || hasEnded(session)) return undefined
  return {
    sessionId: identity.id,
    previousSessionId: lost.id,
    cause: lost.cause,
    unrestored,
  }
}

/**
 * Runs the application's hook, and retries it after retryable errors for as long as the session lives.
 * @throws the hook's first error that is not retryable
 */
export async function rebuilt(
  hook: () => Promise<void>,
  { session, world, pauses }: Pick<RenewalOptions, 'session' | 'world' | 'pauses'>,
): Promise<void> {
  const setbacks = new Setbacks(world, 'The onExpired function')
  while (!hasEnded(session)) {
    try {
      await hook()
      return
    } catch (error) {
      if (hasEnded(session)) return
      if (!isTransient(error)) {
        setbacks.gaveUp(error)
        throw error
      }
      await pauses.wait(setbacks.failed(error))
    }
  }
}
