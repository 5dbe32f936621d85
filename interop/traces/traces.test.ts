/** Traces across real servers, with one follower's disk slow and the other follower down. */
import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import type { KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { runPython } from '../../harness/foreign-programs.ts'
import { type Span, startOtlpReceiver } from '../../harness/otlp-receiver.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { serverKind } from '../../harness/server-process.ts'
import { slowDiskWrapper, VariableDelay } from '../../harness/slow-disk.ts'
import { eventually, until } from '../../harness/wait.ts'

const limits = { timeout: 180_000 }
const fsyncMs = 1_200
const kazooWrite = `
import sys
from kazoo.client import KazooClient
zk = KazooClient(sys.argv[1], timeout=60)
zk.start(60)
# A session's first write to a data group waits for transactions that register it there.
zk.create('/t/a/n', sequence=True)
zk.set('/t/a', b'value')
print(hex(zk.client_id[0]))
`
const partitions = ['quorate.partitions=/t/*', 'quorate.partitions.groups=1']

/** Server 1 has the slow disk, and server 4 observes. */
async function start(t: TestContext, lines: readonly string[], third: KindName = 'quorate') {
  const receiver = await startOtlpReceiver()
  const disk = new VariableDelay()
  const wrapper = await slowDiskWrapper({ fsyncMs: disk })
  const slow = serverKind('quorate', [...wrapper, ...quorate.prefix, 'server', '{config}'])
  const ensemble = await Ensemble.start({
    voters: [slow, 'quorate', third],
    observers: ['quorate'],
    configuration: ['tickTime=2000', 'maxClientCnxns=0', ...lines],
    environment: { OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url, OTEL_TRACES_SAMPLER: 'always_off' },
  })
  t.after(() => ensemble.dispose().then(() => receiver[Symbol.asyncDispose]()))
  const leader = await ensemble.awaitLeader()
  await using zk = new ZooKeeper(leader.address)
  for (const path of ['/t', '/t/a']) await zk.create(path, '')
  if (lines.includes(partitions[0]!)) {
    await using operator = new PartitionOperator(leader.address)
    await operator.untilSettled()
    await operator.place('/t/a', 1)
  }
  const other = ensemble.member(leader.id === 2 ? 3 : 2)
  return { spans: receiver.spans, ensemble, disk, leader, other }
}

const fsyncCountOf = (trace: readonly Span[]): number =>
  trace.filter(({ name }) => name.startsWith('fsync on')).length

// The observer hosts no data group, and Apache ZooKeeper exports nothing.
for (const [mode, lines, fsyncCount, third] of [
  ['zab', [], 3],
  ['raft and RocksDB', ['quorate.consensus=raft', 'quorate.storage=rocksdb'], 3],
  ['paxos and local sessions', ['quorate.consensus=paxos', 'localSessionsEnabled=true'], 3],
  ['partitions on threads', [...partitions, 'quorate.partitions.threads=true'], 2],
  ['an Apache leader', [], 2, 'apache'],
] as const)
  test(`the slow fsync is the longest step of a kazoo write with ${mode}`, limits, async (t) => {
    const { spans, ensemble, disk, leader, other } = await start(t, lines, third)
    await other.kill()
    await using zk = new ZooKeeper(leader.address)
    await zk.sync('/t/a')
    disk.set(fsyncMs)
    for (const server of ensemble.running.filter(({ kind }) => kind !== 'apache')) {
      const session = (await runPython(['-c', kazooWrite, server.address])).output.trim()
      const [, stage, traceId] = await server.program.awaitOutput(
        new RegExp(`"${session}".*"setData".*"stage":"([\\w-]+)".*"traceId":"(\\w+)"`),
      )
      const explain = (): string => JSON.stringify(spans.map((it) => [it.traceId, it.name]))
      const trace = await eventually(
        { what: `trace ${traceId}`, timeoutMs: 30_000, explain },
        () => {
          const found = spans.filter((it) => it.traceId === traceId)
          const isWhole =
            fsyncCountOf(found) >= fsyncCount && found.some((it) => it.name === 'reply')
          return isWhole ? found : undefined
        },
      )
      const roots = trace.filter((it) => !trace.some(({ id }) => id === it.parentId))
      assert.equal(roots.map(({ name }) => name).join(), 'setData')
      const { attributes } = roots[0]!
      assert.equal(attributes['quorate.stage'], stage)
      assert.equal(String(attributes['quorate.ensemble']).split(',').length, 4)
      const fsync = trace.find(({ name }) => name === 'fsync on server 1')!
      assert.ok(fsync.durationMs >= fsyncMs)
      const fsyncEndMs = fsync.startMs + fsync.durationMs
      for (const { name, startMs, durationMs } of trace) {
        // Another server can start to wait after the fsync has begun, and learn of its end later still.
        const waitsForIt =
          startMs < fsyncEndMs - fsyncMs / 2 && startMs + durationMs + 5 >= fsyncEndMs
        assert.ok(waitsForIt || durationMs < fsync.durationMs, `${name} through ${server.name}`)
      }
    }
  })

test('a write that waits for an election says so', limits, async (t) => {
  const { spans, leader, other } = await start(t, ['quorate.slowRequestMs=100'])
  await using session = await RawSession.open(other.port, { timeOut: 40_000 })
  leader.program.child.kill('SIGSTOP')
  const written = session.setData('/t/a', '')
  // This makes the write slow, however fast the election is.
  await setTimeout(200)
  await leader.kill()
  await written
  const root = () => spans.findLast(({ name }) => name === 'setData')
  await until(() => root() !== undefined)
  assert.equal(root()!.attributes['quorate.stage'], 'election')
})

test('servers choose the same requests when 1,000 clients are slow', limits, async (t) => {
  const { spans, ensemble, disk, other } = await start(t, [])
  await other.kill()
  const clients: RawSession[] = []
  for (let at = 0; at < 1_000; at++)
    clients.push(await RawSession.open(ensemble.running[at % 3]!.port, { timeOut: 200_000 }))
  disk.set(fsyncMs)
  await Promise.all(clients.map((it) => it.setData('/t/a', '')))
  const traces = (): Span[][] => [...Map.groupBy(spans, (it) => it.traceId).values()]
  const wholeCount = (): number =>
    traces().filter((it) => fsyncCountOf(it) === 3 && it.some(({ parentId }) => !parentId)).length
  await until(() => wholeCount() >= 20)
  assert.ok(traces().length < 250)
  for (const client of clients) client.abandon()
})
