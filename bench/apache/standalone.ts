/** Compares one Quorate server with one Apache ZooKeeper server in detail. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { probe, quorateBench } from '../load/quorate-bench.ts'
import { sum } from '../runner/medians.ts'
import { parseOptions, someOf } from '../runner/options.ts'
import type { Report } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import type { Workload } from '../runner/warm-comparison.ts'
import type { Cluster } from '../servers/cluster.ts'
import { renderStandalone } from './apache-report.ts'
import {
  compareWithApache,
  comparisonOptions,
  largeValueBytes,
  lastPath,
  loads,
  reportLoadedMemory,
  sessionWorkload,
  timedWorkload,
} from './comparison.ts'

const options = parseOptions({ ...comparisonOptions, parts: someOf(['small', 'large']) })
const { keys } = options
const tree = { keys, size: largeValueBytes }
const fill = { ...tree, connections: 8, depth: 128 }

async function startUp(cluster: Cluster, report: Report): Promise<void> {
  report('start-up', await timedStart(cluster))
  await elapsed(3_000)
  report('idle', { ...(await quorateBench(cluster, 'probe')), version: await cluster.version() })
}

/** Loads, sessions and watches on an empty server. */
async function prepareSmall(cluster: Cluster): Promise<readonly Workload[]> {
  await timedStart(cluster)
  const create: Workload['run'] = async (seconds) => {
    const load = { connections: 20, depth: 16, size: 100, keys: Math.round(5_000 * seconds) }
    const figures = await quorateBench(cluster, 'create', load)
    return { rate: Number(figures['operationsPerSecond']), figures }
  }
  const watch: Workload['run'] = async () => {
    const figures = await quorateBench(cluster, 'watch', { connections: 100, keys: 100 })
    return { rate: (100 * 100 * 1_000) / Number(figures['medianRoundMs']), figures }
  }
  return [
    ...loads.map((load) => timedWorkload(cluster, load, 'load', withSnapshotCount)),
    { name: 'create 20 × 16', run: create },
    sessionWorkload(cluster),
    { name: 'watch 100 × 100', run: watch },
  ]
}

/** A large tree: memory, disk space and loads. */
async function prepareLarge(cluster: Cluster, report: Report): Promise<readonly Workload[]> {
  await timedStart(cluster)
  report('large: fill 8 × 128', await withSnapshotCount(cluster, 'fill', fill))
  await elapsed(3_000)
  report('large: filled', {
    ...(await quorateBench(cluster, 'probe')),
    // Blocks have 512 bytes, and the holes of sparse files do not count.
    diskMb: sum(dataFiles(cluster).map((path) => statSync(path).blocks)) / 2_048,
    version: await cluster.version(),
  })
  return loads
    .filter(([, { reads }]) => reads !== 0)
    .map(([name, load]) =>
      timedWorkload(cluster, [`large: ${name}`, { ...load, ...tree }], 'load', withSnapshotCount),
    )
}

async function restart(cluster: Cluster, report: Report): Promise<void> {
  for (let i = 0; i < options.repetitions; i++) {
    await cluster.first.kill()
    report('large: restart', await timedStart(cluster, { path: lastPath(keys), timeout: 300 }))
    await elapsed(3_000)
    report('large: restarted', await quorateBench(cluster, 'probe'))
  }
}

/** Starts the server while the probe is already running, so that the probe's own start-up time does not count. */
async function timedStart({ first }: Cluster, probeOptions?: Figures): Promise<Figures> {
  const probing = probe(first, probeOptions)
  await elapsed(1_000)
  const startedAtMs = Date.now()
  await first.start()
  return { milliseconds: (await probing) - startedAtMs }
}

async function withSnapshotCount(cluster: Cluster, mode: string, load: Figures): Promise<Figures> {
  const count = () => dataFiles(cluster).filter((path) => /\/snapshot\.[^/]+$/.test(path)).length
  const before = count()
  return { ...(await quorateBench(cluster, mode, load)), snapshots: count() - before }
}

function dataFiles({ first }: Cluster): readonly string[] {
  const directory = join(first.dataDirectory, 'version-2')
  return readdirSync(directory).map((name) => join(directory, name))
}

const parts = {
  small: [{ run: startUp }, { prepare: prepareSmall, finish: reportLoadedMemory }],
  large: [{ prepare: prepareLarge, finish: restart }],
}
const measures = options.parts.flatMap((name) =>
  parts[name].map((it) => ({ clusterSize: 1, ...it })),
)
await compareWithApache(options, { folder: '.', render: renderStandalone }, measures)
