/** Finds the present place in the history of each group. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { HistoryCut } from '@quorate/replica/access/access-rules'
import type { PartitionHost } from '../partitions/partition-host.ts'
import type { ServerInspection } from './server-inspection.ts'

interface CutSource {
  readonly inspection: Pick<ServerInspection, 'replica'>
  readonly partitions?: Pick<PartitionHost, 'node' | 'enter'> | undefined
}

/** Sync with the leader first. @param waitMs how long the groups of a partitioned ensemble have to answer */
export async function historyCutOf(
  { inspection, partitions }: CutSource,
  waitMs = 3_000,
): Promise<HistoryCut> {
  const zxids: Record<number, Zxid> = { 0: inspection.replica.tree.position }
  if (partitions !== undefined) {
    const answered = new Promise<void>((resolve) =>
      partitions.node.findPositions(zxids, (event) => partitions.enter(event), resolve),
    )
    await Promise.race([answered, delay(waitMs, 0, { ref: false })])
  }
  return { zxids: { ...zxids }, timeMs: Date.now() }
}
