/** A job of a {@link MemberClient}. Each job exercises one kind of recipe. */
import type { SessionId, ZooKeeper } from '@quorate/client/core'
import type { MemberObservation } from '../../history/member-observation.ts'
import type { Prng } from '../../prng.ts'
import type { Grant } from '../holdings.ts'

/** The common ancestor of all nodes of these recipes. */
export const memberRoot = '/member-recipes'
/** The maximum deadline of calls that wait. */
export const waitMsMax = 2_000

export interface JobParts {
  /** The process's name, which is also its member ID in everything that it joins. */
  readonly client: string
  readonly zk: ZooKeeper
  readonly random: Prng
  /** The process's own clock. */
  readonly nowMs: () => number
  /** Drops observations once the process has replaced this client. */
  readonly observe: (observation: MemberObservation) => void
  /** Reports a grant that no other process may have at the same time. */
  readonly holds: (pathPrefix: string, grant: Grant) => void
  readonly pause: (delayMs: number) => Promise<void>
  /** Repeats the job until the process is asked to stop. */
  readonly loop: (job: () => Promise<void>) => void
  /** Like `loop`, but continues after a stop, until the process replaces this client. */
  readonly follow: (job: () => Promise<void>) => void
  readonly isStopping: () => boolean
}

/** A job's view after a quiet period. */
export interface Rest {
  readonly parent?: string
  /** Values by path. A value is undefined if the recipe does not expose it. */
  readonly values?: ReadonlyMap<string, string | undefined>
  readonly items?: readonly string[] | undefined
  readonly config?: string | undefined
}

export interface MemberJob {
  rest(): Rest
}

/** The session ID as the servers show it in a node's ephemeral owner. */
export function sessionOf({ zk }: JobParts): SessionId | undefined {
  const { sessionId } = zk
  return sessionId === undefined ? undefined : (BigInt.asUintN(64, sessionId) as SessionId)
}
