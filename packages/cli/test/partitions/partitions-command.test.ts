/** `quorate partitions list` and `move`, against one partitioned server. */
import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { openAcl, Perms, ZooKeeper } from '@quorate/client'
import type { PartitionOverview, UnitSummary } from '@quorate/partition/admin/admin-messages'
import { startEnsemble, startServer } from '@quorate/testkit'
import { run } from '../../src/partitions/partitions-command.ts'
import { runTool, type ToolRun } from '../tool-run.ts'

const server = await startServer({
  settings: { 'quorate.partitions': '/t/*', 'quorate.partitions.groups': 2 },
})
const zk = new ZooKeeper(server.connectString)
after(async () => {
  await zk.close()
  await server[Symbol.asyncDispose]()
})
await zk.create('/t', '')
await zk.create('/t/a', 'value')
await zk.create('/t/a/child', '')
await zk.create('/t/ephemeral', '', { ephemeral: true })

function partitions(...args: string[]): Promise<ToolRun> {
  return runTool(run, [...args, '--server', server.connectString])
}

async function failure(...args: string[]): Promise<string> {
  const { code, output, notices } = await partitions(...args)
  assert.equal(output, '')
  return `${code} ${notices.join('\n')}`
}

it('moves a unit, and lists it in its new group', async () => {
  assert.equal((await partitions('move', '/t/a', '1')).code, 0)
  assert.equal(
    (await partitions('move', '/t/a', '2')).output,
    'Moved /t/a from group 1 to group 2.\n',
  )
  assert.equal((await partitions('move', '/t/a', '2')).output, '/t/a is already in group 2.\n')
  assert.equal(await zk.get('/t/a'), 'value')

  const { output } = await partitions('list')
  assert.match(output, /^0 \(root\) +serving /m)
  assert.match(output, /^\/t\/a +2 +0 +2 +\d+ +stays until 20/m)
  assert.match(output, /^\/t\/ephemeral +0 /m)
  assert.match(output, /An operator is moving "\/t\/a" from group 1 to group 2\./)

  const json = (await partitions('list', '--json', '--group', '2')).output
  const { groups, units } = JSON.parse(json) as PartitionOverview & { units: UnitSummary[] }
  assert.deepEqual(
    groups.map(({ unitCount }) => unitCount),
    [1, 0, 1],
  )
  assert.deepEqual(
    units.map(({ unit }) => unit),
    ['/t/a'],
  )
})

it('says that it ignores a chroot', async () => {
  for (const args of [['list'], ['move', '/a', '1']]) {
    const { notices } = await runTool(run, [...args, '--server', `${server.connectString}/t`])
    assert.match(notices[0], /not relative to the chroot \/t\./)
  }
})

it('says why a unit cannot be moved', async () => {
  assert.match(await failure('move', '/t/missing', '1'), /^1 .*does not exist.*MOVE_REFUSED/)
  assert.match(await failure('move', '/t/ephemeral', '1'), /^1 .*top node is ephemeral/)
  assert.match(
    await failure('move', '/t/a/child', '1'),
    /^1 .*inside the unit "\/t\/a".*NOT_A_UNIT/,
  )
  assert.match(await failure('move', '/t', '1'), /^1 .*Units match \/t\/\*.*NOT_A_UNIT/)
  assert.match(await failure('move', '/t/a', '9'), /^1 .*groups are 0, 1, 2.*NO_GROUP/)
  assert.match(await failure('list', '--group', '9'), /^1 .*NO_GROUP/)
})

it('refuses invalid arguments with exit code 2', async () => {
  assert.match(await failure('move', '/t/a'), /^2 .*Name one unit and one group/)
  assert.match(await failure('move', '/t/a', 'one'), /^2 .*Invalid group "one"/)
  assert.match(await failure('move', 't/a', '1'), /^2 /)
  assert.match(await failure('show'), /^2 .*Unknown command "show"/)
})

it('says that a server is not partitioned', async () => {
  await using plain = await startServer()
  const { code, notices } = await runTool(run, ['list', '--server', plain.connectString])
  assert.match(`${code} ${notices.join()}`, /^1 .*not partitioned.*PARTITION_NOT_ENABLED/)
})

it("needs the permissions on the units' parent too", async () => {
  const { id } = openAcl[0]
  await zk.setAcl('/t', [{ id, perms: Perms.admin }])
  assert.match(await failure('list'), /^1 .*PARTITION_DENIED/)
  await zk.setAcl('/t', openAcl)
  assert.equal((await partitions('list')).code, 0)
})

it('needs READ on / for a list, and ADMIN for a move', async () => {
  const { id } = openAcl[0]
  await zk.setAcl('/', [{ id, perms: Perms.admin }])
  assert.match(await failure('list'), /^1 .*READ permission on \/.*PARTITION_DENIED/)
  assert.equal((await partitions('move', '/t/a', '0')).code, 0)
  await zk.setAcl('/', [{ id, perms: Perms.read }])
  assert.match(await failure('move', '/t/a', '1'), /^1 .*ADMIN permission on \/.*PARTITION_DENIED/)
  assert.equal((await partitions('list', '--no-units')).code, 0)
})

it('lists the host of each server ID', async () => {
  const settings = { 'quorate.partitions': '/t/*', 'quorate.partitions.groups': 0 }
  await using ensemble = await startEnsemble(2, { settings })
  const { output } = await runTool(run, ['list', '--server', ensemble.connectString])
  assert.ok(output.includes(`Servers: 1 (${ensemble.members[0].connectString}), 2 (`), output)
})
