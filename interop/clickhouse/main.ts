/**
 * Runs ClickHouse against Quorate. No test suite includes this file, because it installs more than 500 MB.
 *
 *     npm run interop -- clickhouse
 */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { getDataResponse, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { consensusEngines, consensusLine } from '../../harness/consensus.ts'
import type { EnsembleMember, KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePort } from '../../harness/ports.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { assertEqualTrees, assertNoDigestDiffers } from '../mixed/equal-trees.ts'
import { mixedOptions } from '../mixed/mixed-options.ts'
import { storedMode } from '../storage/ballast.ts'
import { startBucket } from './bucket.ts'
import { ClickHouse } from './clickhouse.ts'
import * as features from './features.ts'
import { OperationCounts } from './operation-counts.ts'

const keeperApi = 'quorate.keeperApi=true'

function startEnsemble(
  settings: readonly string[] = [],
  voters: readonly KindName[] = ['quorate', 'quorate', 'quorate'],
): Promise<Ensemble> {
  return Ensemble.start(mixedOptions({ voters, configuration: [keeperApi, ...settings] }))
}

/** In hexadecimal. */
async function flagsAt({ port }: EnsembleMember): Promise<string> {
  await using session = await RawSession.open(port)
  const request = { path: '/keeper/feature_flags', watch: false }
  const { data } = await session.ask(OpCode.getData, pathWatchRequest, request, getDataResponse)
  return Buffer.from(data!).toString('hex')
}

async function shareObjects(writer: ClickHouse, reader: ClickHouse): Promise<void> {
  for (const [object, definition, table, engine] of [
    ['FUNCTION', 'AS (x) -> x + 1', 'functions', reader],
    ['NAMED COLLECTION', 'AS a = 1', 'named_collections', reader],
    // chdb does not watch for the workloads of other engines.
    ['WORKLOAD', '', 'workloads', writer],
  ] as const) {
    await writer.run(`CREATE ${object} shared ${definition}`)
    await engine.awaitRows(`SELECT count() FROM system.${table} WHERE name = 'shared'`, '1')
    await writer.run(`DROP ${object} shared`)
  }
}

await suite('three ClickHouse engines on three servers with all flags', () => {
  const counts = new OperationCounts()
  const disposables = new AsyncDisposableStack()
  const engines: ClickHouse[] = []
  let ensemble: Ensemble

  before(async () => {
    ensemble = disposables.use(await startEnsemble())
    for (const member of ensemble.members) {
      assert.equal(await flagsAt(member), 'fffc')
      const proxy = disposables.use(await counts.proxy(member.port))
      engines.push(disposables.use(await ClickHouse.start(proxy.port)))
    }
  })
  after(() => disposables.disposeAsync())

  test('KeeperMap', () => features.useKeeperMap(engines[0]!))
  test('large inserts', () => features.useLargeInserts(engines[0]!))
  test('replicated tables', () => features.useReplicatedTables(engines[0]!))
  test('S3Queue', () => features.useQueues(engines[0]!))
  test('transactions', () => features.useTransactions(engines[0]!))
  test('a refreshable view', () => features.useRefreshableView(engines[0]!))

  test('functions, named collections and workloads', () => shareObjects(engines[0]!, engines[1]!))

  test('concurrent writers get distinct serial IDs, and one wins each strict insert', async () => {
    for (const engine of engines) await engine.run(features.createMap)
    const insertIds = `INSERT INTO map SELECT generateSerialID('key'), 1 FROM numbers(10)`
    await Promise.all(engines.map((engine) => engine.run(...Array<string>(20).fill(insertIds))))
    for (let key = 600; key < 620; key++) {
      const insert = `INSERT INTO map ${features.strict} VALUES (${key}, 1)`
      const results = await Promise.allSettled(engines.map((engine) => engine.run(insert)))
      assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 1)
    }
    for (const engine of engines)
      await engine.awaitRows('SELECT count(), max(k) FROM map', '620\t619')
  })

  test('a queue with too many nodes for one recursive remove is dropped', async () => {
    await using bucket = await startBucket(0)
    await using session = await RawSession.open(ensemble.member(1).port, { timeOut: 300_000 })
    await engines[0]!.run(features.createQueue(bucket.url, `mode = 'unordered'`))
    for (let n = 0; n < 4_200; n++) session.sendCreate(`/clickhouse/queue/processed/${n}`)
    for (let n = 0; n < 4_200; n++) assert.equal((await session.reply()).err, ErrorCode.Ok)
    await engines[0]!.run('DROP TABLE queue SYNC')
    assert.equal(await session.get('/clickhouse/queue'), ErrorCode.NoNode)
  })

  test('each engine kept its session and sent the expected extensions', async (t) => {
    for (const engine of engines) assert.equal(await engine.sessionCount(), 1)
    const names = [...counts.countsByName.keys()].toSorted((a, b) =>
      a.localeCompare(b, 'en', { numeric: true }),
    )
    for (const name of names) t.diagnostic(`${name}: ${counts.countsByName.get(name)}`)
    assert.deepEqual(
      names.filter((name) => /\b(?:15|17|18|19|21|22|106|50\d)\b/.test(name)),
      ['3 in 22', '4 in 22', '12 in 22', '22', '501 in 14', '502 in 14', '503', '503 in 14'],
    )
  })
})

await test('use_compression falls back to the plain protocol', async () => {
  await using server = await startQuorate({ configuration: [keeperApi] })
  await using clickhouse = await ClickHouse.start(server.port, { use_compression: 1 })
  assert.equal(await clickhouse.query(`SELECT generateSerialID('id')`), '0')
})

for (const setting of ['use_xid_64', 'pass_opentelemetry_tracing_context'])
  await test(`${setting} is refused, and the log names it`, async () => {
    await using server = await startQuorate({ configuration: [keeperApi] })
    await using clickhouse = await ClickHouse.start(server.port, { [setting]: 1 })
    await assert.rejects(clickhouse.query(`SELECT generateSerialID('id')`))
    await server.program.awaitOutput(new RegExp(`CONNECT_REFUSED.*Turn off ${setting}`))
  })

for (const consensus of consensusEngines)
  await test(`a session on a follower survives kill -9 of the ${consensus} leader`, async () => {
    await using ensemble = await startEnsemble([consensusLine(consensus)])
    await using bucket = await startBucket(1)
    const leader = await ensemble.awaitLeader()
    const follower = ensemble.members.find((member) => member !== leader)!
    await using clickhouse = await ClickHouse.start(follower.port)
    await using client = new ZooKeeper(follower.address)
    // A queue has an ephemeral node for as long as it polls frequently.
    const registry = '/clickhouse/queue/registry'
    await clickhouse.run(
      features.createQueue(bucket.url, `mode = 'unordered', polling_max_timeout_ms = 1000`),
      features.createQueueReader,
    )
    await clickhouse.awaitRows('SELECT count() FROM reader', '1')
    const ephemeral = `${registry}/${(await client.children(registry))[0]}`
    const stat = await client.exists(ephemeral)
    assert.ok(stat?.ephemeralOwner)

    let id = 0
    const write = async (): Promise<void> =>
      assert.equal(await clickhouse.query(`SELECT generateSerialID('id')`), String(id++))
    await write()
    const restart = { isDone: false }
    await Promise.all([
      ensemble.killAndRestart(leader).finally(() => (restart.isDone = true)),
      until(() => write().then(() => restart.isDone)),
    ])
    await features.useKeeperMap(clickhouse)
    assert.deepEqual(await client.exists(ephemeral), stat)
    assert.equal(await clickhouse.sessionCount(), 1)
  })

await test('ClickHouse works on RocksDB', async () => {
  await using ensemble = await startEnsemble(storedMode)
  assert.equal(await flagsAt(ensemble.member(1)), '7fcc')
  await using clickhouse = await ClickHouse.start(ensemble.member(1).port)
  await features.useLargeInserts(clickhouse)
  await features.useTables(clickhouse)
})

await test('ClickHouse works in one unit of a partitioned ensemble, as its chroot', async () => {
  const settings = ['quorate.partitions=/tenants/*', 'quorate.partitions.groups=2']
  await using ensemble = await startEnsemble(settings)
  const member = ensemble.member(1)
  assert.equal(await flagsAt(member), 'e3cc')
  await using client = new ZooKeeper(member.address)
  await client.create('/tenants')
  await client.create('/tenants/a')
  await using clickhouse = await ClickHouse.start(member.port, { root: '/tenants/a' })
  await features.useLargeInserts(clickhouse)
  await features.useTables(clickhouse)
})

await test('ClickHouse can create a path whose ancestors lie outside its unit', async () => {
  const settings = ['quorate.partitions=/clickhouse/maps/*', 'quorate.partitions.groups=2']
  await using ensemble = await startEnsemble(settings)
  await using clickhouse = await ClickHouse.start(ensemble.member(1).port)
  await clickhouse.run(features.createMap)
  assert.equal(await clickhouse.query('SELECT count() FROM map'), '0')
})

await test('ClickHouse keeps writing while ZooKeeper is replaced and the setting is turned on', async () => {
  await using ensemble = await Ensemble.start(
    mixedOptions({ voters: ['apache', 'apache', 'apache'] }),
  )
  const [node, node2, node3] = ensemble.members.map(({ port }) => ({ host: '127.0.0.1', port }))
  await using clickhouse = await ClickHouse.start(node!.port, { node2: node2!, node3: node3! })
  await clickhouse.run(features.createMap)
  let key = 0
  /** An insert may fail while its server restarts, as it may with ZooKeeper. The next attempt repeats it. */
  const insert = (): Promise<unknown> =>
    clickhouse.run(`INSERT INTO map VALUES (${key}, 1)`).then(
      () => ++key,
      () => undefined,
    )
  const steps = [
    (member: EnsembleMember) => member.become('quorate'),
    (member: EnsembleMember) => member.configure('quorate.keeperApi', 'true'),
  ]
  for (const change of steps)
    for (const member of ensemble.members) {
      const restart = async (): Promise<void> => {
        await member.stop()
        change(member)
        await member.start()
        for (const each of ensemble.members) await each.awaitServing()
      }
      const progress = { isDone: false }
      await Promise.all([
        restart().finally(() => (progress.isDone = true)),
        until(async () => (await insert()) !== undefined && progress.isDone, {
          what: 'an insert after the restart',
          timeoutMs: 60_000,
        }),
      ])
    }
  await clickhouse.awaitRows('SELECT count() FROM map', String(key))
  assert.equal(await flagsAt(ensemble.member(1)), 'fffc')
  await features.useRefreshableView(clickhouse)
})

await test('ClickHouse works over TLS with a digest identity', async () => {
  const authority = new CertificateAuthority(scratchDirectory('clickhouse-tls'))
  const { cert, key, store } = authority.issue('test')
  const port = await freePort()
  const stores = [`ssl.keyStore.location=${store}`, `ssl.trustStore.location=${authority.cert}`]
  await using server = await startQuorate({
    configuration: [keeperApi, `secureClientPort=${port}`, ...stores],
  })
  const client = { certificateFile: cert, privateKeyFile: key, caConfig: authority.cert }
  await using clickhouse = await ClickHouse.start(
    port,
    { node: { host: '127.0.0.1', port, secure: 1 }, identity: 'clickhouse:secret' },
    { openSSL: { client } },
  )
  await features.useTables(clickhouse)
  await using anonymous = await RawSession.open(server.port)
  assert.equal(await anonymous.get('/clickhouse'), ErrorCode.NoAuth)
})

await test('ClickHouse works with an Apache ZooKeeper follower, and after that becomes the leader', async () => {
  await using ensemble = await startEnsemble([], ['quorate', 'apache', 'quorate'])
  const member = ensemble.member(1)
  assert.equal(await flagsAt(member), 'fffc')
  await using clickhouse = await ClickHouse.start(member.port)
  await features.useLargeInserts(clickhouse)
  await features.useTables(clickhouse)
  await assertEqualTrees(ensemble)
  await assertNoDigestDiffers(ensemble)

  // With equal histories, the higher ID is elected.
  await ensemble.member(3).kill()
  await ensemble.member(2).awaitServing('leader')
  await member.awaitServing('follower')
  assert.equal(await flagsAt(member), 'c530')
  await features.useQueues(clickhouse)
  assert.ok((await clickhouse.sessionCount()) > 1)
})

await test('ClickHouse works under an Apache ZooKeeper leader', async () => {
  await using ensemble = await startEnsemble([], ['quorate', 'quorate', 'apache'])
  assert.equal(await flagsAt(ensemble.member(1)), 'c530')
  await using clickhouse = await ClickHouse.start(ensemble.member(1).port)
  await clickhouse.run(features.createMap)
  const insert = 'INSERT INTO map SELECT number, 1 FROM numbers(15000)'
  await assert.rejects(clickhouse.run(insert), /Bad arguments/)
  await clickhouse.run('DROP TABLE map SYNC')
  await features.useTables(clickhouse)
  await assertEqualTrees(ensemble)
  await assertNoDigestDiffers(ensemble)
})
