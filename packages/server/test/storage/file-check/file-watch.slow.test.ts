/** Deletes the files of running servers, which notice that by themselves. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, globSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'
import { createEnsemble } from '../../../../../harness/in-process-ensemble.ts'
import { LineLog } from '../../../../../harness/line-log.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { until } from '../../../../../harness/wait.ts'
import { startServer } from '../../../src/lifecycle/start-server.ts'
import { placed } from '../../partitions/placed-units.ts'
import { standaloneConfig, temporaryDirectory } from '../../server-fixture.ts'

const limits = { timeout: 60_000 }
/** Well below the interval of the regular rounds. */
const soon = { timeoutMs: 25_000 }
const rocksdb = 'quorate.storage=rocksdb\nquorate.storage.cacheMb=1\n'
const partitioned = 'quorate.partitions=/*\nquorate.partitions.groups=1\n'

async function standalone(t: TestContext, lines: string, home = temporaryDirectory()) {
  const log = new LineLog()
  const config = standaloneConfig(`${home}/data`, `dataLogDir=${home}/log\n${lines}`)
  const server = await startServer({ config, log })
  t.after(() => server.stop())
  return { server, port: server.port, log, home }
}

async function inSession<T>(port: number, work: (session: RawSession) => Promise<T>): Promise<T> {
  const session = await RawSession.open(port)
  try {
    return await work(session)
  } finally {
    session.abandon()
  }
}

async function create(port: number, path: string): Promise<number> {
  return (await inSession(port, (session) => session.create(path, 'value'))).err
}

function untilWrite(port: number, err: number): Promise<unknown> {
  return inSession(port, (session) =>
    until(async () => (await session.setData('/before', 'value')).err === err, soon),
  )
}

async function verify(port: number, paths: readonly string[]): Promise<void> {
  for (const path of paths)
    assert.equal(await inSession(port, (session) => session.get(path)), 'value')
}

async function isUnsaved(port: number): Promise<boolean> {
  return /^Data: unsaved/m.test(await fourLetterWord(port, 'srvr'))
}

function remove(pattern: string): void {
  const paths = globSync(pattern)
  assert.notEqual(paths.length, 0, pattern)
  for (const path of paths) rmSync(path, { recursive: true, maxRetries: 5 })
}

/** An unmounted volume leaves a directory that is older than the server's start. @returns a function that mounts it again */
function unmount(directory: string, mountPoint: string): () => void {
  renameSync(directory, `${mountPoint}.volume`)
  renameSync(mountPoint, directory)
  return () => {
    assert.deepEqual(readdirSync(directory), [])
    renameSync(`${mountPoint}.volume`, directory)
  }
}

const mountPoints = Array.from({ length: 8 }, () => `${temporaryDirectory()}/empty`)
for (const path of mountPoints) mkdirSync(path)

for (const [name, lines, pattern, replicaCount] of [
  ['dataDir', '', 'data', 1],
  ['dataLogDir', '', 'log', 1],
  ['the parent of both directories', '', '.', 1],
  ['the open log', '', 'log/version-2/log.*', 1],
  ['the dataLogDir of a store', rocksdb, 'log', 1],
  ['both directories of partitions', partitioned, '{data,log}', 2],
] as const)
  test(`a standalone server saves its data again without ${name}`, limits, async (t) => {
    const { server, port, log, home } = await standalone(t, lines)
    await create(port, '/before')
    if (lines === partitioned) await placed(server, ['/before'])
    remove(`${home}/${pattern}`)
    const replaced = () => log.lines.filter(({ code }) => code === 'FILE_REPLACED')
    await until(async () => replaced().length >= replicaCount && !(await isUnsaved(port)), soon)
    await until(async () => (await create(port, '/after')) === 0, soon)
    await untilWrite(port, ErrorCode.Ok)
    await assert.rejects(standalone(t, lines, home), { code: 'DATA_DIRECTORY_IN_USE' })
    await server.stop()
    await verify((await standalone(t, lines, home)).port, ['/before', '/after'])
  })

test('old files may be removed, and purges and rolls refuse no write', limits, async (t) => {
  const { server, port, log, home } = await standalone(
    t,
    'snapCount=20\nautopurge.purgeInterval=1s',
  )
  await create(port, '/before')
  await server.parts!.core.snapshots.take()
  await create(port, '/after')
  remove(`${home}/log/version-2/log.1`)
  await inSession(port, async (session) => {
    while (log.lines.filter(({ code }) => code === 'PURGED').length < 4)
      assert.equal((await session.setData('/before', 'value')).err, 0)
  })
  assert.ok(!log.lines.some(({ code }) => code.startsWith('FILE_')))
})

for (const name of ['data', 'log'])
  test(`writes are refused while the ${name} volume is unmounted`, limits, async (t) => {
    const { server, port, log, home } = await standalone(t, '')
    await create(port, '/before')
    const mount = unmount(`${home}/${name}`, mountPoints.pop()!)
    await untilWrite(port, ErrorCode.NotReadOnly)
    assert.match((await log.until('FILE_CHECK_FAILED')).message, /Mount its volume/)
    assert.ok(await isUnsaved(port))
    await verify(port, ['/before'])
    mount()
    await untilWrite(port, ErrorCode.Ok)
    await server.stop()
    await verify((await standalone(t, '', home)).port, ['/before'])
  })

test('a directory that has received other data is left alone', limits, async (t) => {
  const other = await standalone(t, '')
  await other.server.stop()
  const { port, log, home } = await standalone(t, '')
  await create(port, '/before')
  renameSync(`${home}/data`, `${home}/old`)
  cpSync(`${other.home}/data`, `${home}/data`, { recursive: true })
  await untilWrite(port, ErrorCode.NotReadOnly)
  assert.match((await log.until('FILE_CHECK_FAILED')).message, /has other data/)
  assert.deepEqual(globSync('snapshot.*', { cwd: `${home}/data/version-2` }), ['snapshot.0'])
})

async function filledEnsemble(t: TestContext, lines: string) {
  const ensemble = await createEnsemble(t, lines)
  await ensemble.startAll()
  const leader = await ensemble.leader()
  await ensemble.assertReplicates('/started')
  await create(ensemble.port(leader), '/before')
  return { ensemble, leader, followers: ensemble.ids.filter((id) => id !== leader) }
}

for (const engine of ['zab', 'raft', 'paxos'])
  test(`all ${engine} members save their deleted directories again`, limits, async (t) => {
    const { ensemble, leader } = await filledEnsemble(t, `quorate.consensus=${engine}`)
    for (const id of ensemble.ids) remove(ensemble.directory(id))
    for (const id of ensemble.ids) await ensemble.log(id).until('FILE_REPLACED')
    await untilWrite(ensemble.port(leader), ErrorCode.Ok)
    await ensemble.stopAll()
    for (const id of ensemble.ids) assert.ok(existsSync(`${ensemble.directory(id)}/myid`))
    await ensemble.startAll()
    await verify(ensemble.port(await ensemble.leader()), ['/before'])
  })

test('an ensemble refuses writes only while no quorum can store them', limits, async (t) => {
  const { ensemble, leader, followers } = await filledEnsemble(t, '')
  const port = ensemble.port(followers[0])
  const mountLeader = unmount(ensemble.directory(leader), mountPoints.pop()!)
  await until(() => isUnsaved(ensemble.port(leader)), soon)
  assert.equal(await create(port, '/accepted'), 0)
  unmount(ensemble.directory(followers[1]), mountPoints.pop()!)
  await untilWrite(port, ErrorCode.NotReadOnly)
  unmount(ensemble.directory(followers[0]), mountPoints.pop()!)
  await until(() => isUnsaved(port), soon)
  mountLeader()
  await until(async () => !(await isUnsaved(ensemble.port(leader))), soon)
  assert.equal(await create(ensemble.port(leader), '/refused'), ErrorCode.NotReadOnly)
})

test('a member that has lost its store is repaired by its peers', limits, async (t) => {
  const { ensemble, followers } = await filledEnsemble(t, rocksdb)
  remove(ensemble.directory(followers[0]))
  await ensemble.log(followers[0]).until('DATA_REPAIRED')
  await ensemble.assertReplicates('/after')
  assert.ok(!(await isUnsaved(ensemble.port(followers[0]))))
})

test('members that have all lost their stores keep serving reads', limits, async (t) => {
  const { ensemble, leader } = await filledEnsemble(t, rocksdb)
  for (const id of ensemble.ids) remove(ensemble.directory(id))
  await untilWrite(ensemble.port(leader), ErrorCode.NotReadOnly)
  for (const id of ensemble.ids) {
    await until(
      () => ensemble.log(id).lines.some(({ message }) => message.includes('neither a checkpoint')),
      soon,
    )
    await verify(ensemble.port(id), ['/before'])
  }
})
