/** Derives what an agent needs to know about its peers from the status of the consensus engine. */
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import { serverOfLearner } from '@quorate/consensus/parts/peers/diskless-id'
import type { LeaderReport } from './agent-ports.ts'

/**
 * Undefined unless the engine leads. Call it only while the server serves.
 * @param nowMs the time on the engine's clock
 * @param hasObserverMasters whether `observerMasterPort` is set
 */
export function leaderReportOf(
  status: EngineStatus | undefined,
  { committed, lastSeen }: Pick<MembershipStore, 'committed' | 'lastSeen'>,
  nowMs: number,
  hasObserverMasters = false,
): LeaderReport | undefined {
  if (status?.state !== 'leading') return undefined
  return {
    epoch: status.epoch,
    peers: status.learners.map((learner) => {
      // A server whose disk is full connects under another ID. It is alive, but cannot vote.
      const id = serverOfLearner(learner.serverId)
      return {
        id,
        isCaughtUp: learner.isCaughtUp && id === learner.serverId,
        silentMs: Math.max(0, nowMs - learner.lastContactMs),
        connectedAtMs: learner.connectedAtMs,
        isApache: learner.isReconfigurable === false,
      }
    }),
    isReconfiguring: lastSeen.version > committed.version,
    hasHiddenObservers: hasObserverMasters,
    ...(status.isLogStalled === true && { isLogStalled: true }),
  }
}
