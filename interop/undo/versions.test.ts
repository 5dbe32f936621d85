/** Restored versions in an ensemble with Apache ZooKeeper, and with partitions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { hex } from '@quorate/client/node/json-fields'
import { prepareUndo } from '@quorate/data-tools/undo/prepare-undo'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { apache } from '../../harness/apache-server.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { openHistory, type ServerProcess } from '../../harness/server-process.ts'
import { fixturePath } from '../../packages/cli/test/tool-run.ts'
import { ModeServers } from '../mode-servers.ts'

const timeout = 180_000
const configuration = ['extendedTypesEnabled=true', openHistory]
const paths = ['/t', '/t/a', '/t/b', '/t/c']
const versions = [5, 0, 1, 40]

/** Deletes the nodes, and creates their parent again as an application would. */
async function plantAndDelete({ address }: ServerProcess): Promise<void> {
  await using zk = new ZooKeeper(address)
  for (const [at, path] of paths.entries()) {
    await zk.create(path, path)
    await Promise.all(Array.from({ length: versions[at]! }, () => zk.set(path, path)))
  }
  await zk.delete('/t', { recursive: true })
  await zk.create('/t')
}

async function assertVersions(
  { address }: ServerProcess,
  expected: readonly number[],
): Promise<void> {
  await using zk = new ZooKeeper(address)
  await zk.sync()
  for (const [at, path] of paths.entries()) {
    const { value, stat } = await zk.getWithStat(path)
    assert.deepEqual([value, stat.version], [path, expected[at]])
  }
}

/** @returns the warnings */
async function succeed({ address }: ServerProcess, ...args: string[]): Promise<string> {
  const { status, output, errors } = await quorate.run([...args, '--server', address])
  assert.equal(status, 0, output + errors)
  return errors
}

test(
  'Apache ZooKeeper and Quorate followers apply and replay an undo with the same versions and digest',
  { timeout },
  async () => {
    await using ensemble = await Ensemble.start({
      voters: [apache, quorate, quorate],
      configuration,
    })
    const zookeeper = ensemble.member(1)
    const follower = ensemble.member(2)
    await plantAndDelete(follower)
    assert.equal(await succeed(follower, 'undo', '/t', '--deleted', '--yes'), '')
    assert.equal(await succeed(zookeeper, 'import', fixturePath('export-v3.json')), '')
    await using zk = new ZooKeeper(ensemble.member(3).address)
    assert.equal((await zk.exists('/app'))!.version, 2_500)
    // Each server keeps the digest of every 128th transaction.
    await Promise.all(Array.from({ length: 128 }, () => zk.set('/', '')))
    const digests = new Set<string>()
    for (const member of ensemble.members) {
      await assertVersions(member, versions)
      digests.add((await fourLetterWord(member.port, 'hash')).trim().split('\n').at(-1)!)
    }
    assert.match([...digests].join(), /^[\da-f]+: \d+$/)
    for (const member of [zookeeper, follower]) {
      await member.kill()
      await member.start()
      await member.awaitServing()
      await assertVersions(member, versions)
      assert.doesNotMatch(member.log(), /digests are not matching|digest.mismatch/i)
    }
  },
)

test(
  'under a ZooKeeper leader, the commands warn and restore the values',
  { timeout },
  async () => {
    await using ensemble = await Ensemble.start({
      voters: [quorate, quorate, apache],
      configuration,
    })
    const member = ensemble.member(1)
    const warning = /version.*because the leader is Apache ZooKeeper/
    await plantAndDelete(member)
    assert.match(await succeed(member, 'undo', '/t', '--deleted'), warning)
    assert.match(await succeed(member, 'undo', '/t', '--deleted', '--yes'), warning)
    await assertVersions(member, [1, 0, 0, 0])
    assert.match(
      await succeed(member, 'import', fixturePath('export-v3.json'), '--dry-run'),
      warning,
    )
    assert.match(await succeed(member, 'import', fixturePath('export-v3.json')), warning)
    await using zk = new ZooKeeper(member.address)
    const { mzxid } = await zk.set(await zk.create('/one'), 'value')
    await zk.delete('/one')
    assert.match(
      await succeed(member, 'history', '/one', '--restore', hex(mzxid), '--acl', 'world:anyone:r'),
      warning,
    )

    await ensemble.member(3).stop()
    await zk.sync()
    await succeed(member, 'undo', '/t', '--deleted', '--yes')
    await assertVersions(member, versions)
  },
)

test(
  'a ZooKeeper leader that takes over after the plan causes conflicts',
  { timeout },
  async () => {
    await using ensemble = await Ensemble.start({
      voters: [quorate, apache, quorate],
      configuration,
    })
    const member = ensemble.member(1)
    await plantAndDelete(member)
    await using zk = new ZooKeeper(member.address, { codec: 'bytes' })
    const undo = await prepareUndo(zk, { root: '/t', deleted: true })
    assert.deepEqual(undo.report().warnings, [])
    // With equal logs, the higher ID wins. A server that stops in order would hand over to the Quorate member.
    await ensemble.awaitEqualZxids()
    await ensemble.member(3).kill()
    assert.equal((await ensemble.awaitLeader()).id, 2)
    await undo.apply()
    assert.deepEqual(
      undo.report().conflicts.map(({ path }) => path),
      ['/t', '/t/b', '/t/c'],
    )
    await assertVersions(member, [1, 0, 0, 0])
  },
)

test('a re-created top of a unit gets its version in a data group', { timeout }, async () => {
  await using servers = new ModeServers('raft,partitions', [])
  const ensemble = await servers.start([openHistory])
  await using operator = new PartitionOperator(ensemble.connectString)
  const zk = servers.connect()
  const nodes = ['/tenants', '/tenants/a', '/tenants/a/x', '/tenants/b']
  for (const path of nodes) {
    await zk.create(path)
    for (let count = 0; count < 3; count++) await zk.set(path, path)
  }
  await zk.delete('/tenants', { recursive: true })
  await operator.place(await zk.create('/tenants/a', '', { createParents: true }), 1)
  assert.equal(await succeed(ensemble.members[0]!, 'undo', '/tenants', '--deleted', '--yes'), '')
  await zk.sync()
  for (const path of nodes) assert.equal((await zk.exists(path))!.version, 3)
})
