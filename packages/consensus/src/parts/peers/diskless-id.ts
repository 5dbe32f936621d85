/**
 * The ID that a server presents to its leader while it cannot write to its disk. No quorum counts it, even if the server is a voter.
 *
 * 1. The server observes under an ID that is in no membership. What it accepts and acknowledges is only in memory, and both Apache and
 *    Quorate leaders count epochs, NEWLEADER and proposals by server ID, whether the learner sent FOLLOWERINFO or OBSERVERINFO.
 * 2. Its earlier promises stay unchanged on its disk, for when it votes again.
 */

/** Below the IDs that an Apache leader assigns to learners that send none. */
const base = -1_000

/** The ID under which the server observes while it cannot write to its disk. */
export function disklessIdOf(serverId: number): number {
  return base - serverId
}

/** The server ID of a learner, whose own ID may come from {@link disklessIdOf}. */
export function serverOfLearner(learnerId: number): number {
  return learnerId <= base ? base - learnerId : learnerId
}
