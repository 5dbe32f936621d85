/** Divides a set of items with other clients, by shares or by tasks. It repeatedly joins, changes its list of items, and leaves. */
import type { AbortSignalLike, Zxid } from '@quorate/client/core'
import { setPartitioner, type SetPartitioner } from '@quorate/recipes'
import { type JobParts, type MemberJob, memberRoot, type Rest, sessionOf } from './member-job.ts'

export const partitionPath: string = `${memberRoot}/partition`
/** Every member lists these. */
export const partitionItems: readonly string[] = ['a', 'b', 'c', 'd']
/** It sorts last, so that kazoo's division of the others does not depend on it. */
const optionalItem = 'e'

const settleMs = 300
const workMsMax = 1_500
/** Longer than `settleMs`, so that other members must wait for one that releases an item late. */
const lingerMsMax = 800
const leaveChance = 0.2
/** One such member makes all use kazoo's division. */
const kazooChance = 0.1
const taskFailureChance = 0.2

export class PartitionJob implements MemberJob {
  readonly #parts: JobParts
  /** The signal that ends the work on each item. */
  readonly #endByItem = new Map<string, AbortSignalLike>()
  #partitioner: SetPartitioner | undefined

  constructor(parts: JobParts) {
    this.#parts = parts
    parts.follow(() => this.#takePart())
  }

  rest(): Rest {
    // This client is not a member if the servers refused its ephemeral node.
    if (this.#partitioner?.members.includes(this.#parts.client) !== true) return {}
    return { items: [...this.#endByItem].filter(([, end]) => !end.aborted).map(([item]) => item) }
  }

  async #takePart(): Promise<void> {
    const { client, random, zk } = this.#parts
    const partitioner = setPartitioner(zk, partitionPath, {
      items: this.#drawItems(),
      identifier: client,
      settleMs,
      ...(random.chance(kazooChance) && { divide: 'kazoo' as const }),
    })
    this.#partitioner = partitioner
    try {
      await (random.chance(0.5) ? this.#useShares(partitioner) : this.#useTasks(partitioner))
    } finally {
      this.#partitioner = undefined
      await partitioner.close()
    }
  }

  #drawItems(): readonly string[] {
    return this.#parts.random.chance(0.5) ? partitionItems : [...partitionItems, optionalItem]
  }

  async #useShares(partitioner: SetPartitioner): Promise<void> {
    const { random, isStopping } = this.#parts
    for await (const { tokens, ended } of partitioner) {
      await this.#own(tokens, ended, () => !isStopping() && random.chance(0.5))
      if (random.chance(leaveChance) && !isStopping()) break
    }
  }

  async #useTasks(partitioner: SetPartitioner): Promise<void> {
    const { random, pause, isStopping } = this.#parts
    const fails = (): boolean => !isStopping() && random.chance(taskFailureChance)
    const running = partitioner.run(async (item, { signal, token }) => {
      await this.#own(new Map([[item, token]]), signal, fails)
      if (!signal.aborted) throw new Error('The task has failed.')
    })
    const change = async (): Promise<void> => {
      for (;;) {
        await pause(random.below(2 * workMsMax))
        if (isStopping() || this.#partitioner !== partitioner) return await running
        if (random.chance(leaveChance)) return
        await partitioner.setItems(this.#drawItems())
      }
    }
    await Promise.race([running, change()])
  }

  /** Simulates work on the items. It may stop before `end` is aborted, and stops late after it. */
  async #own(
    tokenByItem: ReadonlyMap<string, Zxid>,
    end: AbortSignalLike,
    stopsEarly: () => boolean,
  ): Promise<void> {
    const { client, holds, observe, pause, random, zk, isStopping } = this.#parts
    const session = sessionOf(this.#parts)
    if (session === undefined || end.aborted) return
    const items = [...tokenByItem.keys()]
    const tokens = [...tokenByItem.values()]
    observe({ type: 'shareTaken', client, session, items, tokens, zxid: zk.lastZxid })
    let isWorking = true
    const lost = {
      get aborted() {
        return end.aborted || !isWorking
      },
    }
    for (const item of items) {
      this.#endByItem.set(item, end)
      holds(`${partitionPath}/locks/${item}/`, { lost })
    }
    const isOver = new Promise<void>((resolve) => end.addEventListener('abort', () => resolve()))
    await Promise.race([isOver, pause(random.below(workMsMax))])
    if (!stopsEarly()) await isOver
    if (end.aborted && !isStopping()) await pause(random.below(lingerMsMax))
    isWorking = false
    for (const item of items) this.#endByItem.delete(item)
    observe({ type: 'shareEnded', client, items })
  }
}
