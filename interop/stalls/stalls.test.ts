/** Each kind of file call under `dataDir` stalls for 10 s. The modes mostly wait, so they run at the same time. */
import assert from 'node:assert/strict'
import { after, before, describe, test, type TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { fileCallKinds } from '../../harness/slow-disk.ts'
import { until } from '../../harness/wait.ts'
import { StalledServers, type StallMode } from './stalled-servers.ts'
import { Workload } from './workload.ts'

const stallMs = 10_000
/** A write that waits for the disk takes about as long as the stall. One that follows a history read may wait 3.5 s for that. */
const writeMsMax = 6_000
const journalCallKinds = ['open', 'read', 'write', 'close', 'remove']

const modeByName: Readonly<Record<string, StallMode>> = {
  'a standalone server': { shape: 'standalone', features: 'zab' },
  Zab: { shape: 'ensemble', features: 'zab' },
  Raft: { shape: 'ensemble', features: 'raft' },
  Paxos: { shape: 'ensemble', features: 'paxos' },
  // A download writes no snapshot of a group, so those have to fall due.
  partitions: {
    shape: 'partitioned',
    features: 'partitions',
    configuration: ['snapCount=100', 'autopurge.snapRetainCount=3'],
  },
  'a joined cluster with TLS': { shape: 'joined', features: 'tls' },
  // A stored tree needs its files, so only those of the journal stall. The store's flushes wait for them, and its cache holds the writes meanwhile.
  'the journal beside RocksDB': {
    shape: 'standalone',
    features: 'rocksdb',
    configuration: ['quorate.storage.cacheMb=256'],
    stalledFolder: '/changes',
  },
}

async function checkStalls(
  t: TestContext,
  mode: StallMode,
  servers: StalledServers,
): Promise<void> {
  const { stalled } = servers
  // Recovery blocks, which shows that such calls are noticed.
  for (const { program, pid } of stalled) await program.awaitOutput(new RegExp(`${pid} blocks on`))
  const elections = await servers.elections()
  const offsets = stalled.map((server) => server.log().length)
  const logs = () => stalled.map((server, i) => server.log().slice(offsets[i])).join('')
  await using workload = new Workload(servers)
  await workload.start()
  for (const kind of mode.stalledFolder === undefined ? fileCallKinds : journalCallKinds) {
    using _ = servers.stall(kind)
    for (const { program, pid } of stalled)
      await program.awaitOutput(new RegExp(`${pid} stalls in ${kind}:`))
    await delay(stallMs)
  }
  await workload.untilAllDone()

  t.diagnostic(`The slowest write took ${workload.slowestWriteMs} ms.`)
  for (const { pid } of stalled)
    assert.deepEqual(logs().match(new RegExp(`\\b${pid} blocks on .*`, 'g')), null)
  assert.deepEqual(workload.incidents, [])
  assert.deepEqual(await servers.elections(), elections)
  assert.ok(workload.slowestWriteMs < writeMsMax, `a write took ${workload.slowestWriteMs} ms`)
  assert.deepEqual(logs().match(/.*"(?:SNAPSHOT|PURGE|CHANGES_DISK)_FAILED".*/g), null)
  const expected = [
    '"SNAPSHOT_WRITTEN"',
    '"PURGED"',
    '"BACKUP_SAVED"',
    ...(servers.spare ? ['diff-from-disk'] : []),
  ]
  if (mode.stalledFolder === undefined)
    for (const what of expected) await until(() => logs().includes(what), { what })
}

describe(
  'a stall of dataDir causes no election, disconnect or write pause',
  { concurrency: true, timeout: 600_000 },
  () => {
    const runs = Object.entries(modeByName).map(([name, mode]) => ({
      name,
      mode,
      servers: new StalledServers(mode),
    }))
    // Starting so many servers takes all cores, so nothing is measured until all of them serve.
    before(() =>
      Promise.all(
        runs.map(async ({ servers }) => {
          await servers.start()
          await new Workload(servers).prepare()
        }),
      ),
    )
    after(() => Promise.all(runs.map(({ servers }) => servers[Symbol.asyncDispose]())))
    for (const { name, mode, servers } of runs)
      test(`with ${name}`, (t) => checkStalls(t, mode, servers))
  },
)
