/** Divides a set of items with other clients, and repeatedly joins and leaves. */
import { setPartitioner, type SetPartitioner, type Share } from '@quorate/recipes'
import { type JobParts, type MemberJob, memberRoot, type Rest, sessionOf } from './member-job.ts'

export const partitionPath: string = `${memberRoot}/partition`
export const partitionItems: readonly string[] = ['a', 'b', 'c', 'd']

const settleMs = 300
const workMsMax = 1_500
/** Longer than `settleMs`, so that other members must wait for one that releases its share late. */
const lingerMsMax = 800
const leaveChance = 0.2

export class PartitionJob implements MemberJob {
  readonly #parts: JobParts
  #share: Share | undefined
  #partitioner: SetPartitioner | undefined

  constructor(parts: JobParts) {
    this.#parts = parts
    parts.follow(() => this.#takePart())
  }

  rest(): Rest {
    const share = this.#share
    // This client is not a member if the servers refused its ephemeral node.
    if (this.#partitioner?.members.includes(this.#parts.client) !== true) return {}
    return { items: share === undefined || share.ended.aborted ? [] : share.items }
  }

  async #takePart(): Promise<void> {
    const { client, random, zk, isStopping } = this.#parts
    const options = { items: partitionItems, identifier: client, settleMs }
    const partitioner: SetPartitioner = setPartitioner(zk, partitionPath, options)
    this.#partitioner = partitioner
    try {
      for await (const share of partitioner) {
        this.#taken(share)
        try {
          await this.#work(share)
        } finally {
          this.#ended()
        }
        if (random.chance(leaveChance) && !isStopping()) break
      }
    } finally {
      this.#partitioner = undefined
      await partitioner.close()
    }
  }

  #taken(share: Share): void {
    const { client, holds, observe, zk } = this.#parts
    const session = sessionOf(this.#parts)
    if (session === undefined || share.ended.aborted) return
    this.#share = share
    const { items } = share
    observe({ type: 'shareTaken', client, session, items, zxid: zk.lastZxid })
    const isOver = (): boolean => share.ended.aborted || share !== this.#share
    const lost = {
      get aborted() {
        return isOver()
      },
    }
    for (const item of items) holds(`${partitionPath}/locks/${item}/`, { lost })
  }

  #ended(): void {
    const { client, observe } = this.#parts
    this.#share = undefined
    observe({ type: 'shareEnded', client })
  }

  /** Simulates work on the assigned items until the assignment ends. Sometimes the work stops earlier, and sometimes later. */
  async #work({ ended }: Share): Promise<void> {
    const { random, pause, isStopping } = this.#parts
    const isOver = new Promise<void>((resolve) => {
      if (ended.aborted) resolve()
      else ended.addEventListener('abort', () => resolve())
    })
    await Promise.race([isOver, pause(random.below(workMsMax))])
    if (isStopping()) await isOver
    else if (!ended.aborted && random.chance(0.5)) await isOver
    else await pause(random.below(lingerMsMax))
  }
}
