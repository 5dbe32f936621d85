/** Finds the present place in the history of each group. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Zxid } from '@quorate/protocol'
import type { HistoryCut } from '@quorate/replica/internal'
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
    const { groups, placement } = partitions.node
    const answers = [0, ...placement.groups.map(({ id }) => id)].map(async (id) => {
      zxids[id] ??= -1
      await new Promise<void>((resolve) => {
        const reached = (isReached: boolean): void => {
          if (isReached) zxids[id] = Math.max(zxids[id]!, groups.position(id))
          resolve()
        }
        partitions.enter(() => groups.barrier(id, reached))
      })
    })
    await Promise.race([Promise.all(answers), delay(waitMs, 0, { ref: false })])
  }
  return { zxids: { ...zxids }, timeMs: Date.now() }
}
