/** Compares one Quorate server with one Apache ZooKeeper server in detail. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { probe, quorateBench } from '../load/quorate-bench.ts'
import { sum } from '../runner/medians.ts'
import { parseOptions, someOf } from '../runner/options.ts'
import type { Report } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import type { Cluster } from '../servers/cluster.ts'
import { renderStandalone } from './apache-report.ts'
import {
  compareWithApache,
  comparisonOptions,
  largeValueBytes,
  lastPath,
  loads,
  warmUp,
} from './comparison.ts'

const options = parseOptions({ ...comparisonOptions, parts: someOf(['small', 'large']) })
const { seconds, keys } = options

/** Start-up, loads, sessions and watches on an empty server. */
async function small(cluster: Cluster, report: Report): Promise<void> {
  const measure = async (name: string, mode: string, load?: Figures): Promise<void> =>
    report(name, await quorateBench(cluster, mode, load))
  report('start-up', await timedStart(cluster))
  await elapsed(3_000)
  report('idle', { ...(await quorateBench(cluster, 'probe')), version: await cluster.version() })
  await warmUp(cluster, 2 * seconds)
  for (const [name, load] of loads)
    report(name, await withSnapshotCount(cluster, 'load', { ...load, seconds }))
  const creates = { connections: 20, depth: 16, size: 100, keys: Math.round(5_000 * seconds) }
  await measure('create 20 × 16', 'create', creates)
  await measure('sessions, 32 at a time', 'sessions', { connections: 32, seconds })
  await measure('watch 100 × 100', 'watch', { connections: 100, keys: 100 })
  await measure('loaded', 'probe')
}

/** A large tree: memory, disk space, loads, and a restart after a crash. */
async function large(cluster: Cluster, report: Report): Promise<void> {
  const tree = { keys, size: largeValueBytes }
  await timedStart(cluster)
  const fill = { ...tree, connections: 8, depth: 128 }
  report('large: fill 8 × 128', await withSnapshotCount(cluster, 'fill', fill))
  await elapsed(3_000)
  report('large: filled', {
    ...(await quorateBench(cluster, 'probe')),
    // Blocks have 512 bytes, and the holes of sparse files do not count.
    diskMb: sum(dataFiles(cluster).map((path) => statSync(path).blocks)) / 2_048,
    version: await cluster.version(),
  })
  for (const [name, load] of loads.filter(([, { reads }]) => reads !== 0)) {
    const figures = await withSnapshotCount(cluster, 'load', { ...load, ...tree, seconds })
    report(`large: ${name}`, figures)
  }
  await cluster.first.kill()
  report('large: restart', await timedStart(cluster, { path: lastPath(keys), timeout: 300 }))
  await elapsed(3_000)
  report('large: restarted', await quorateBench(cluster, 'probe'))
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

const measures = options.parts.map((name) => ({ clusterSize: 1, run: { small, large }[name] }))
await compareWithApache(options, { folder: '.', render: renderStandalone }, measures)
