/** `quorate du`, against a partitioned ensemble and a standalone server with the stored tree. */
import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import type { TreeUsage } from '@quorate/admin/v1/contract/tree-usage'
import { Perms, ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startEnsemble, startServer } from '@quorate/testkit'
import { run } from '../../src/traffic/du-command.ts'
import { runTool } from '../tool-run.ts'

const [ensemble, stored] = await Promise.all([
  startEnsemble(3, {
    admin: true,
    settings: { 'quorate.partitions': '/app/*', 'quorate.partitions.groups': 2 },
  }),
  startServer({ admin: true, settings: { 'quorate.storage': 'rocksdb' } }),
])
const zk = new ZooKeeper(stored.connectString)
const [first, second, third] = ensemble.members
const others = [new ZooKeeper(second.connectString), new ZooKeeper(third.connectString)] as const
after(async () => {
  await Promise.all([zk, ...others].map((one) => one.close()))
  await Promise.all([ensemble, stored].map((one) => one[Symbol.asyncDispose]()))
})

const watcher = (): void => {}

async function fill(writer: ZooKeeper, reader: ZooKeeper): Promise<void> {
  await writer.create('/app', 'a')
  await writer.create('/app/jobs', '')
  await Promise.all(Array.from({ length: 150 }, (_, at) => writer.create(`/app/jobs/${at}`, 'xy')))
  await writer.create('/app/live', '')
  await writer.create('/app/live/deep', 'x'.repeat(2_048))
  await writer.create('/app/live/deep/owner', '', { ephemeral: true })
  await reader.sync('/app/live')
  await writer.get('/app/live/deep/owner', { watch: watcher })
  await reader.children('/app/live', { watch: watcher })
  await reader.exists('/app/absent', { watch: watcher })
}
await Promise.all([fill(zk, zk), fill(...others)])

function du(...args: string[]) {
  return runTool(run, [...args, '--server', stored.connectString])
}

async function usageOf(server: string, ...args: string[]): Promise<TreeUsage> {
  const { output, notices } = await runTool(run, [...args, '--json', '--server', server])
  assert.notEqual(output, '', notices.join())
  return JSON.parse(output) as TreeUsage
}

it('takes and prints paths within a chroot, which the path of an admin server is not', async () => {
  for (const [server, path, expected] of [
    [`${stored.connectString}/app/live`, '/', ['/', '/deep']],
    [`${stored.connectString}/app`, '/live', ['/live', '/live/deep']],
    [`${new URL(stored.adminUrl).host}/commands`, '/app/live', ['/app/live', '/app/live/deep']],
  ] as const) {
    const { subtrees } = await usageOf(server, path, '--depth', '1')
    assert.deepEqual(
      subtrees.map((row) => row.path),
      expected,
    )
  }
})

for (const [name, server] of [
  ['the stored tree', stored],
  ['a partitioned ensemble, with the watches of other members', first],
] as const)
  it(`sums up ${name}`, async () => {
    const probe = new ZooKeeper(server.connectString)
    await Promise.all(['/app/jobs', '/app/live'].map((path) => probe.sync(path)))
    await probe.close()
    const usage = await usageOf(server.connectString, '/app', '--depth', '1', '--stale', '0')
    assert.deepEqual(
      usage.subtrees.map((one) => [
        one.path,
        one.nodes,
        one.bytes,
        one.ephemerals,
        one.watches,
        one.stale,
        one.childCount,
      ]),
      [
        ['/app', 155, 2_349, 1, 3, 150, 2],
        ['/app/jobs', 151, 300, 0, 0, 150, 150],
        ['/app/live', 3, 2_048, 1, 2, 0, 1],
      ],
    )
    assert.deepEqual([usage.unaskedServerIds, usage.areWatchesPartial], [[], false])
  })

it('lists the largest subtrees with their ancestors, and counts the others', async () => {
  const { output } = await du('/app', '--sort', 'bytes', '--rows', '4')
  assert.match(
    output,
    /^NODES .* PATH\n155 +2\.3KB +1 +3 +0 +2 +\d+ s +\/app\n.* \/app\/live\n.* \/app\/live\/deep\n.* \/app\/jobs\nNot listed: 150 smaller subtrees/,
  )
})

it('lists every child beside one whose descendants are all larger', async () => {
  await zk.create('/skewed/big', '', { createParents: true })
  await Promise.all(Array.from({ length: 90 }, (_, at) => zk.create(`/skewed/big/${at}`, 'large')))
  await Promise.all(Array.from('abcdefg', (name) => zk.create(`/skewed/${name}`, 'x')))
  const { subtrees } = await usageOf(stored.connectString, '/skewed', '--sort', 'bytes')
  assert.deepEqual([subtrees.filter(({ depth }) => depth === 1).length, subtrees.length], [8, 40])
})

it('skips what the user may not read, and says so', async () => {
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId('alice:secret') } }]
  await zk.create('/private', '')
  await zk.create('/private/secret', 'value', { acl })
  const { code, output, notices } = await du('/private')
  assert.equal(code, 0)
  assert.doesNotMatch(output, /secret/)
  assert.match(notices.join(), /Skipped 1 subtree that you may not read/)
  assert.match((await du('/private/secret')).notices.join(), /--digest-user.*NO_AUTH/)
  assert.match((await du('/absent')).notices.join(), /NO_NODE/)
})

it('escapes the names of nodes', async () => {
  await zk.create('/a\u202Eb', '')
  for (const args of [[], ['--json']])
    assert.match((await du('--depth', '1', ...args)).output, /\/a\\u202eb/i)
})

it('reads every page of a wide node, and reports a scan that reached its time limit', async () => {
  const name = 'n'.repeat(4_000)
  await zk.create('/wide', '')
  await Promise.all(Array.from({ length: 400 }, (_, at) => zk.create(`/wide/${at}${name}`, '')))
  assert.equal(
    (await usageOf(stored.connectString, '/wide', '--depth', '0')).subtrees[0].nodes,
    401,
  )
  const { code, notices } = await du('/wide', '--depth', '0', '--time-limit', '1ms')
  assert.match(`${code} ${notices.join()}`, /^1 .*totals are too low/)
})

it('counts more watches than one question covers', async () => {
  await zk.create('/watched', '')
  await using another = new ZooKeeper(stored.connectString)
  await Promise.all(
    Array.from({ length: 4_100 }, (_, at) => zk.exists(`/watched/${at}`, { watch: watcher })),
  )
  await another.exists('/watched', { watch: watcher })
  const { subtrees, areWatchesPartial } = await usageOf(
    stored.connectString,
    '/watched',
    '--depth',
    '0',
  )
  assert.deepEqual([subtrees[0].watches, areWatchesPartial], [4_101, false])
})

it('names a member whose watches are missing', async () => {
  const lost = ensemble.members.findLast((one) => one.mode !== 'leader')!
  await Promise.all(others.map((one) => one.close()))
  await lost.kill()
  const asked = ensemble.members.find((one) => one !== lost)!
  const usage = await usageOf(asked.connectString, '/zookeeper/quota')
  assert.deepEqual(usage.unaskedServerIds, [lost.id])
})
