/** How long writes to a large unit pause while it moves. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { slowestWriteMs } from '../load/writes.ts'
import { zkbench } from '../load/zkbench.ts'
import { type Part, withEnsemble } from './plan.ts'

/** The load generator fills this node. */
const unit = '/zkb/f'
const baselineMs = 1_000
const writeIntervalMs = 2

export const move: Part = (plan, reporter) =>
  withEnsemble(plan, { units: [unit], groups: 2 }, async (cluster, operator) => {
    await zkbench(cluster, 'fill', { count: plan.nodes, size: 100 })
    await operator.zk.sync(unit)
    const nodeCount = await operator.zk.allChildrenNumber(unit)
    const writers = cluster.members.map(({ address }) => new ZooKeeper(address))
    const writes = writers.map((zk) => () => zk.set(unit, 'written'))
    try {
      await Promise.all(writers.map((zk) => zk.set(unit, '')))
      for (let repetition = 1; repetition <= plan.repetitions; repetition++) {
        const baselinePauseMs = await slowestWriteMs(writes, writeIntervalMs, elapsed(baselineMs))
        const startMs = performance.now()
        const pauseMs = await slowestWriteMs(
          writes,
          writeIntervalMs,
          operator.place(unit, 1 + (repetition % 2)),
        )
        const moveMs = performance.now() - startMs
        const movedCount = await operator.zk.allChildrenNumber(unit)
        if (movedCount !== nodeCount)
          throw new Error(`${movedCount} of ${nodeCount} znodes have arrived.`)
        const figures = { nodeCount: plan.nodes, baselinePauseMs, pauseMs, moveMs }
        reporter('Partitioned', repetition)('move', figures)
      }
    } finally {
      await Promise.all(writers.map((zk) => zk.close()))
    }
  })
