/** The write latency of a standalone server that takes one snapshot after the other, and of one that takes none. */
import { linkSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import { leafPath, rateOf, timedStart, zkbench } from '../load/zkbench.ts'
import type { Report } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import { type Cluster, compare } from '../servers/cluster.ts'
import { figureIn, quorate, snapshotEvery } from '../servers/systems.ts'
import type { Part } from './plan.ts'
import { writeSeed } from './seed-tree.ts'

const valueBytes = 100
const systems = [
  quorate('No snapshot', { settings: snapshotEvery(2 ** 30) }),
  quorate('During snapshots', { settings: snapshotEvery(2) }),
]

export const snapshot: Part = async (plan, reporter) => {
  const nodeCount = plan.nodes[0]!
  using seed = scratchDirectory(plan)
  writeSeed(seed.path, nodeCount, valueBytes)
  const tree = { tree: 1, nosetup: 1, keys: nodeCount, size: valueBytes }
  // The load saturates the server, so the snapshot has no idle time to use. It is long enough to include the end of a snapshot.
  const load = {
    ...tree,
    conns: 50,
    pipeline: 1,
    reads: 0,
    warm: plan.seconds,
    secs: 3 * plan.seconds,
  }
  const run = async (cluster: Cluster, report: Report): Promise<void> => {
    const target = join(cluster.first.dataDirectory, 'version-2')
    mkdirSync(target)
    for (const name of readdirSync(seed.path)) linkSync(join(seed.path, name), join(target, name))
    await timedStart(cluster, cluster.members, { path: leafPath(nodeCount - 1) })
    const figures = await zkbench(cluster, 'load', load)
    const longestMs = figureIn(
      await fourLetterWord(cluster.first.port, 'mntr'),
      'zk_max_snapshottime',
    )
    report('writes', {
      ...rateOf(figures),
      nodeCount,
      p99Ms: figures['p99']! / 1_000,
      ...(longestMs > 0 && { snapshotSeconds: longestMs / 1_000 }),
    })
  }
  await compare(plan, systems, [{ clusterSize: 1, run }], reporter)
}
