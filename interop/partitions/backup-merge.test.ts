/** A partitioned ensemble is backed up under load, merged into an ordinary one, and partitioned again, with real processes. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePorts } from '../../harness/ports.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { eventually } from '../../harness/wait.ts'
import { openHistory } from '../../harness/server-process.ts'

const units = ['/t/a', '/t/b', '/t/c'] as const
const counters = [...units, '/plain'] as const

async function succeeds(...args: readonly string[]): Promise<string> {
  const { status, output, errors } = await quorate.run(args)
  assert.equal(status, 0, errors)
  return output
}

/** False if writes are stopped. A write is sent again if its connection was lost, as when the balancer moves a group's leader. */
async function isWritten(zk: ZooKeeper, path: string, value: number): Promise<boolean> {
  try {
    await zk.set(path, String(value))
    return true
  } catch (error) {
    const { code } = error as { readonly code?: unknown }
    if (code === 'ConnectionLoss') return isWritten(zk, path, value)
    assert.equal(code, 'NotReadOnly')
    return false
  }
}

/** Raises the counters one after another until writes are stopped. Returns the acknowledged values. */
async function count(zk: ZooKeeper): Promise<number[]> {
  const values = counters.map(() => 0)
  for (let value = 1; ; value++)
    for (const [i, path] of counters.entries()) {
      if (!(await isWritten(zk, path, value))) return values
      values[i] = value
    }
}

function read(zk: ZooKeeper): Promise<number[]> {
  return Promise.all(counters.map(async (path) => Number(await zk.get(path))))
}

/** Checks that the ensemble refuses the cursors of its predecessors, and then adds one of its own. */
async function passCursors(zk: ZooKeeper, cursors: string[]): Promise<void> {
  for (const from of cursors)
    await assert.rejects(zk.changes('/t', { recursive: true, from }).next(), {
      code: 'CursorForeign',
    })
  await using stream = zk.changes('/t', { recursive: true })
  await stream.opened()
  cursors.push(stream.cursor!)
}

async function startAll(ensemble: Ensemble): Promise<void> {
  await ensemble.startInOrder(ensemble.members.map(({ id }) => id))
}

async function stopAll(ensemble: Ensemble): Promise<void> {
  await Promise.all(ensemble.members.map((member) => member.kill()))
}

/** Only the first member has a thread per group, so that both placements are tested on any machine. */
function setPartitioned({ members }: Ensemble, isPartitioned: boolean): void {
  for (const { id, configurationFile } of members) {
    const text = readFileSync(configurationFile, 'utf8').replaceAll(
      /^quorate\.partitions.*\n/gm,
      '',
    )
    const lines = `quorate.partitions=/t/*\nquorate.partitions.groups=2\nquorate.partitions.threads=${id === 1}\n`
    writeFileSync(configurationFile, isPartitioned ? text + lines : text)
  }
}

async function awaitPlacement(
  { connectString }: Ensemble,
  login: readonly string[],
): Promise<void> {
  await eventually({ what: 'the units to leave the root group', timeoutMs: 60_000 }, async () => {
    const output = await succeeds(
      'partitions',
      'list',
      '--json',
      '--server',
      connectString,
      ...login,
    )
    return (output.match(/"group": ?[12]\b/g)?.length ?? 0) >= units.length || undefined
  })
}

for (const [size, consensus, storage] of [
  [1, 'zab', 'memory'],
  [3, 'raft', 'rocksdb'],
] as const)
  test(`backup and merge: ${size} × ${consensus}, ${storage}`, { timeout: 240_000 }, async (t) => {
    const configuration = [
      'tickTime=500',
      'preAllocSize=256',
      openHistory,
      `quorate.storage=${storage}`,
      `DigestAuthenticationProvider.superDigest=${digestId('super:test-password')}`,
      ...(size === 1 ? [] : [`quorate.consensus=${consensus}`]),
    ]
    const voters = Array.from({ length: size }, () => 'quorate' as const)
    const ensemble = await Ensemble.create({ voters, configuration })
    t.after(() => ensemble.dispose())
    const first = ensemble.member(1)
    const [adminPort] = await freePorts(1)
    first.configure('admin.enableServer', 'true')
    first.configure('admin.serverAddress', '127.0.0.1')
    first.configure('admin.serverPort', String(adminPort))
    const file = (name: string): string => join(first.directory, name)
    writeFileSync(file('password'), 'test-password')
    const login = ['--digest-user', 'super', '--digest-password-file', file('password')]
    const admin = ['--server', `127.0.0.1:${adminPort}`, ...login]
    const configs = ensemble.members.map((member) => member.configurationFile)
    setPartitioned(ensemble, true)
    await startAll(ensemble)

    let acknowledged: number[]
    let token: number
    const cursors: string[] = []
    {
      await using zk = new ZooKeeper(ensemble.connectString)
      for (const path of ['/t', ...counters]) await zk.create(path, '0')
      await awaitPlacement(ensemble, login)
      await passCursors(zk, cursors)
      await zk.create('/t/a/lock', '', { ephemeral: true })
      const counting = count(zk)
      await succeeds('backup', file('cut'), ...admin)
      await succeeds('partitions', 'merge', file('cancelled'), ...admin)
      await counting
      await succeeds('partitions', 'merge', '--cancel', ...admin)
      token = (await zk.createWithStat(childPath('/t/b', 'token'), '')).stat.czxid
      const countingAgain = count(zk)
      await succeeds('partitions', 'merge', file('merged'), ...admin)
      acknowledged = await countingAgain
    }
    const versionFolder = join(first.dataDirectory, 'version-2')
    assert.deepEqual(
      readdirSync(versionFolder).filter((name) => name.includes('backup')),
      [],
    )

    await t.test('writes stay stopped after a restart', async () => {
      await stopAll(ensemble)
      await startAll(ensemble)
      await using zk = new ZooKeeper(ensemble.connectString)
      assert.deepEqual(await count(zk), [0, 0, 0, 0])
    })
    await stopAll(ensemble)

    await t.test('the merged ensemble has every acknowledged write', async () => {
      setPartitioned(ensemble, false)
      const replay = ['--replace', '--dry-run', '--logs', ensemble.directory]
      assert.match(await succeeds('restore', file('cut'), ...configs, ...replay), /^Group \d: /m)
      await succeeds('restore', file('merged'), ...configs, '--replace')
      assert.equal(existsSync(join(first.dataDirectory, 'groups')), false)
      await startAll(ensemble)
      await using zk = new ZooKeeper(ensemble.connectString)
      for (const [i, value] of (await read(zk)).entries())
        assert.ok(value >= acknowledged[i]! && value <= acknowledged[i]! + 1, counters[i])
      assert.deepEqual(await zk.children('/t/a'), [])
      assert.equal(await zk.exists('/zookeeper/partitions'), null)
      assert.ok((await zk.createWithStat('/t/b/next', '')).stat.czxid > token)
      await passCursors(zk, cursors)
    })
    await stopAll(ensemble)

    await t.test('the backup is one moment of all groups, and is partitioned again', async () => {
      setPartitioned(ensemble, true)
      await succeeds('restore', file('cut'), ...configs, '--replace')
      await startAll(ensemble)
      await awaitPlacement(ensemble, login)
      await using zk = new ZooKeeper(ensemble.connectString)
      const values = await read(zk)
      assert.deepEqual(
        values,
        values.toSorted((a, b) => b - a),
      )
      assert.ok(values[0]! > 0 && values[0]! - values.at(-1)! <= 1, values.join())
      await passCursors(zk, cursors)
    })
  })
