/**
 * A cache of a million nodes: the time to fill it, its resident memory, and whether it keeps up with changes. The nodes have 16 bytes of
 * data. The writer (`--role write`) runs in a subprocess, so the measured process holds only the cache.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { ZooKeeper } from '@quorate/client'
import { cache } from '@quorate/recipes'
import { count, parseOptions, toArguments } from '../runner/options.ts'
import { memoryAfterGc } from '../runner/process-usage.ts'
import { record, type Reporter } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { withCluster } from '../servers/cluster.ts'
import { quorate } from '../servers/systems.ts'

const options = parseOptions({
  nodes: count(1_000_000),
  changes: count(20_000),
  save: false,
  role: 'measure',
  address: '',
})
const { nodes: nodeCount, changes: changeCount } = options
const root = '/large'
const perParent = 1000

if (options.role === 'write') await write(options.address)
else await record(options, { folder: 'cache' }, measure)

function pathOf(node: number): string {
  return `${root}/p${Math.floor(node / perParent)}/n${node % perParent}`
}

/** Fills the tree, and then changes nodes when the parent process sends a message. */
async function write(address: string): Promise<void> {
  await using zk = new ZooKeeper(address)
  await zk.create(root)
  let last: Promise<unknown> = Promise.resolve()
  for (let parent = 0; parent * perParent < nodeCount; parent++) {
    const transaction = zk.transaction().create(`${root}/p${parent}`) as unknown as {
      create(path: string, value: string): unknown
      commit(): Promise<unknown>
    }
    const end = Math.min(nodeCount, (parent + 1) * perParent)
    for (let node = parent * perParent; node < end; node++)
      transaction.create(pathOf(node), String(node).padStart(16, '0'))
    const before = last
    last = transaction.commit()
    await before
  }
  await last
  process.send!('filled')
  await once(process, 'message')
  const changes: Promise<unknown>[] = []
  for (let change = 0; change < changeCount; change++) {
    const node = Math.floor((change * nodeCount) / changeCount)
    changes.push(zk.set(pathOf(node), `changed ${change}`))
    if (changes.length === 500) await Promise.all(changes.splice(0))
  }
  await Promise.all(changes)
  process.send!('changed')
  process.disconnect()
}

function measure(reporter: Reporter): Promise<void> {
  return withCluster(options, quorate('quorate'), 1, async ({ first: server }) => {
    await server.restart()
    const { address } = server
    const args = toArguments({ role: 'write', address, nodes: nodeCount, changes: changeCount })
    const writer = fork(import.meta.filename, args)
    await once(writer, 'message')
    reporter('quorate')('cache filled and followed', await measureCache(address, writer))
  })
}

async function measureCache(address: string, writer: ChildProcess): Promise<Figures> {
  await using zk = new ZooKeeper(address, { timeout: 60_000 })
  await zk.exists('/')
  const emptyBytes = memoryAfterGc().rss
  const beganAtMs = performance.now()
  await using tree = cache(zk, root)
  await tree.ready()
  const fillSeconds = (performance.now() - beganAtMs) / 1000
  const fullBytes = memoryAfterGc().rss

  const changesBeganAtMs = performance.now()
  let reportedCount = 0
  const following = (async () => {
    for await (const change of tree) if (change.type === 'changed') reportedCount++
  })()
  const changed = once(writer, 'message')
  writer.send('change')
  await changed
  const writtenAtMs = performance.now()
  await tree.sync()
  const caughtUpAtMs = performance.now()
  let wrongCount = 0
  for (let change = 0; change < changeCount; change++)
    if (tree.get(pathOf(Math.floor((change * nodeCount) / changeCount))) !== `changed ${change}`)
      wrongCount++
  const size = tree.size
  await tree.close()
  await following
  return {
    nodes: size,
    'fill, s': fillSeconds,
    'nodes/s': Math.round(size / fillSeconds),
    'bytes/node': Math.round((fullBytes - emptyBytes) / size),
    'resident, MiB': Math.round(fullBytes / 2 ** 20),
    changes: changeCount,
    'changes reported': reportedCount,
    'wrong afterwards': wrongCount,
    'changes/s': Math.round((changeCount * 1000) / (writtenAtMs - changesBeganAtMs)),
    'lag, ms': caughtUpAtMs - writtenAtMs,
  }
}
