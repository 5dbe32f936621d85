/**
 * Lets the checkers ask a process whether it believes that it still holds what a recipe has granted it.
 *
 * 1. A running process believes so until `lost` is aborted, or until it releases the grant.
 * 2. A paused process runs no code. It answers with `isHeld` when it resumes, before any of its timers.
 */
import type { AbortSignalLike, SessionId, ZooKeeper } from '@quorate/client/core'
import type { Holding } from '../history/observation.ts'
import type { Host } from '../host.ts'
import type { PromiseTurns } from '../promise-turns.ts'
import type { World } from '../world.ts'

export interface Grant {
  readonly lost: Pick<AbortSignalLike, 'aborted'> & Partial<AbortSignalLike>
  /** Reading it checks the clock, and may abort `lost`. Without it, a paused process answers after its timers. */
  readonly isHeld?: boolean
}

interface Holder {
  readonly host: Host
  readonly world: World
  readonly turns: PromiseTurns
  readonly zk: ZooKeeper
}

export function reportHolding(
  holder: Holder,
  pathPrefix: string,
  grant: Grant,
  activity: Pick<Holding, 'isWorking' | 'isInStep'>,
): void {
  const { host, world, turns, zk } = holder
  const { life, name: client } = host
  const session = BigInt.asUintN(64, zk.sessionId ?? 0n) as SessionId
  const report = (isBelieved: () => boolean): void =>
    world.observe({ type: 'holding', client, session, pathPrefix, isBelieved, ...activity })
  const isHeld = (): boolean => grant.isHeld ?? !grant.lost.aborted
  const answerLate = (): void => {
    turns.begin()
    report(isHeld)
  }
  grant.lost.addEventListener?.('abort', () => {
    // The other reasons are a deletion by another client, and the end of the session, which is reported by itself.
    if (life === host.life && String(grant.lost.reason).includes('no server has confirmed'))
      world.observe({ type: 'lost', client, session, what: pathPrefix, timeoutMs: zk.timeout })
  })
  report(() => {
    if (life !== host.life) return false
    const wasLost = grant.lost.aborted
    // If only this question aborts `lost`, the recipe's timer is late.
    if (!host.isPaused) return isHeld() || grant.lost.aborted !== wasLost
    if ('isHeld' in grant) host.firstOnResume('checks its lock', answerLate)
    else host.gate('input', 'checks its lock', answerLate)
    return false
  })
}
