/** The time to serve after SIGKILL, and the resident memory, for each size of tree. */
import { randomBytes, randomInt } from 'node:crypto'
import { copyFileSync, linkSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { ZooKeeper } from '@quorate/client'
import { leafPath, timedStart, zkbench } from '../load/zkbench.ts'
import type { Reporter } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { type System, zooKeeper } from '../servers/systems.ts'
import { inMemory, onRocksDb, type Part, type Plan } from './plan.ts'
import { writeSeed } from './seed-tree.ts'

interface Run extends Plan {
  readonly nodeCount: number
  readonly reporter: Reporter
}

const valueBytes = 100
/** Less than half of the default snapCount, so that no snapshot starts. */
const writeCount = 40_000
const writesInFlight = 500
const apacheHeapBytesPerNode = 800
const startTimeoutSeconds = 1_700

export const restart: Part = async (plan, reporter) => {
  for (const nodeCount of plan.nodes) {
    using seed = scratchDirectory(plan)
    writeSeed(seed.path, nodeCount, valueBytes)
    await measureInMemoryAndApache({ ...plan, nodeCount, reporter }, seed.path)
    await measureRocksDb({ ...plan, nodeCount, reporter }, seed.path)
  }
}

function measureInMemoryAndApache(run: Run, seed: string): Promise<void> {
  const heapMb = Math.max(1_000, Math.ceil((run.nodeCount * apacheHeapBytesPerNode) / 2 ** 20))
  return withCopy(run, inMemory, seed, async (cluster) => {
    await start(run, cluster)
    await write(run, cluster)
    for (let i = 1; i <= run.repetitions; i++) await measureRestart(run, cluster, i)
    await cluster.first.kill()
    // Once only: ZooKeeper writes a snapshot when it starts, so its next start would have no log to replay.
    await withCopy(run, zooKeeper(run, { heapMb }), versionDirectoryOf(cluster), (copy) =>
      measureRestart(run, copy, 1),
    )
  })
}

function measureRocksDb(run: Run, seed: string): Promise<void> {
  const { cacheMb } = run
  return withCopy(run, onRocksDb(cacheMb), seed, async (cluster) => {
    const migrationMs = await start(run, cluster)
    run.reporter(cluster.system.name)(String(run.nodeCount), { migrationMs, cacheMb })
    for (let i = 1; i <= run.repetitions; i++) {
      // A start flushes what it replays, so each restart needs new writes.
      await write(run, cluster)
      await measureRestart(run, cluster, i)
    }
  })
}

/** Calls `use` with a standalone server whose data is a copy of the snapshots and logs in `source`. */
function withCopy(
  run: Run,
  system: System,
  source: string,
  use: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  return withCluster(run, system, 1, (cluster) => {
    const target = versionDirectoryOf(cluster)
    mkdirSync(target)
    for (const name of readdirSync(source)) {
      if (name.startsWith('snapshot.')) linkSync(join(source, name), join(target, name))
      if (name.startsWith('log.')) copyFileSync(join(source, name), join(target, name))
    }
    return use(cluster)
  })
}

function start({ nodeCount }: Run, cluster: Cluster): Promise<number> {
  const probe = { path: leafPath(nodeCount - 1), timeout: startTimeoutSeconds }
  return timedStart(cluster, cluster.members, probe)
}

async function write({ nodeCount }: Run, cluster: Cluster): Promise<void> {
  await using zk = new ZooKeeper(cluster.connectString, { deadlineMs: 60_000, codec: 'bytes' })
  const writeLeaf = () => {
    const leaf = randomInt(nodeCount)
    const value = randomBytes(valueBytes)
    value.writeUInt32BE(leaf)
    return zk.set(leafPath(leaf), value)
  }
  for (let count = 0; count < writeCount; count += writesInFlight)
    await Promise.all(Array.from({ length: writesInFlight }, writeLeaf))
}

async function measureRestart(run: Run, cluster: Cluster, repetition: number): Promise<void> {
  const report = run.reporter(cluster.system.name, repetition)
  await cluster.first.kill()
  const restartMs = await start(run, cluster)
  const cpuSeconds = (await zkbench(cluster, 'probe'))['srv_cpu_s']!
  report(String(run.nodeCount), { restartMs, cpuSeconds })
  if (repetition > 1) return
  report('version', { version: await cluster.version() })
  // A store's cache must fill before its memory is measured.
  const secs = run.seconds * (cluster.system.name === 'RocksDB' ? 6 : 1)
  const tree = { tree: 1, nosetup: 1, keys: run.nodeCount, size: valueBytes }
  const reads = await zkbench(cluster, 'load', {
    ...tree,
    conns: 20,
    pipeline: 16,
    reads: 100,
    secs,
  })
  const memoryMb = reads['hwm_kb']! / 1_024
  report(String(run.nodeCount), { memoryMb, readsPerSecond: reads['ops_s']! })
}

function versionDirectoryOf(cluster: Cluster): string {
  return join(cluster.first.dataDirectory, 'version-2')
}
