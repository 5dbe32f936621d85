/** `quorate history --forget` in ensembles. `INTEROP_FORGET` has modes of `ModeServers`, separated by spaces. */
import assert from 'node:assert/strict'
import { globSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { creatorAcl, ZooKeeper } from '@quorate/client'
import { hex } from '@quorate/client/node/json-fields'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { openHistory, type ServerProcess } from '../../harness/server-process.ts'
import { advisedUndo, mark } from '../../packages/cli/test/undo/undo-scene.ts'
import { ModeServers } from '../mode-servers.ts'

const modes = process.env['INTEROP_FORGET'] ?? 'zab,joined raft,rocksdb,tls paxos,partitions'
const timeout = 300_000
const unit = '/tenants/a'
const secret = '/tenants/a/secret'
const gone = '/tenants/a/gone'
const other = '/tenants/b'

function forget({ address }: ServerProcess, path: string) {
  return quorate.run(['history', path, '--forget', '--server', address])
}

async function valuesAt({ address }: ServerProcess, path: string): Promise<string[]> {
  await using zk = new ZooKeeper(address)
  return (await zk.history(path)).entries.flatMap(({ value }) => value ?? [])
}

async function leak({ address }: ServerProcess, path = secret): Promise<void> {
  await using zk = new ZooKeeper(address)
  await zk.set(await zk.create(path, 'hunter2', { createParents: true }), 'new')
}

/** Gets forgotten values back from the running member's files, by both kinds of advice. */
async function restoreAsAdvised(member: ServerProcess): Promise<void> {
  const server = ['--server', member.address]
  const top = '/tenants/c'
  const changed = '/tenants/c/changed'
  const deleted = '/tenants/c/deleted'
  await using zk = new ZooKeeper(member.address)
  await zk.create(deleted, 'hunter2', { createParents: true })
  await mark()
  await zk.delete(deleted)
  const { stat } = await zk.createWithStat(changed, 'hunter2')
  await mark()
  await zk.set(changed, 'new')
  assert.equal((await forget(member, top)).status, 0)
  const { errors } = await quorate.run([
    'history',
    changed,
    '--restore',
    hex(stat.czxid),
    ...server,
  ])
  for (const words of [
    advisedUndo(errors, member.dataDirectory),
    [top, '--deleted', '--from', member.dataDirectory, '--yes', ...server],
  ]) {
    const undone = await quorate.run(['undo', ...words])
    assert.equal(undone.status, 0, undone.errors)
  }
  await zk.sync(top)
  assert.deepEqual([await zk.get(changed), await zk.get(deleted)], ['hunter2', 'hunter2'])
}

for (const mode of modes.split(' '))
  test(
    `values stay forgotten through a replay, an absence and a lost disk: ${mode}`,
    { timeout },
    async () => {
      await using servers = new ModeServers(`${mode},no-backups`)
      const { members, connectString } = await servers.start([openHistory])
      const first = members[0]!
      const zk = servers.connect()
      const move = async (group: number): Promise<void> => {
        if (!servers.mode.isPartitioned) return
        await using operator = new PartitionOperator(connectString)
        await operator.place(unit, group)
      }
      const assertForgotten = async (): Promise<void> => {
        for (const member of members) {
          assert.deepEqual(await valuesAt(member, secret), ['new'])
          assert.deepEqual(await valuesAt(member, gone), [])
          const listing = await quorate.run(['ls', '/', '--recursive', '--server', member.address])
          assert.equal(listing.status, 0, listing.errors)
        }
      }
      await zk.create(unit, '', { createParents: true })
      await move(1)
      for (const path of [secret, gone, other]) await zk.create(path, 'hunter2')
      const time = await mark()
      await move(2)
      for (const path of [secret, other]) await zk.set(path, 'new')
      await zk.delete(gone)
      await zk.addAuth('digest', 'app:secret')
      await zk.delete(await zk.create(`${other}/private`, '', { acl: creatorAcl, ephemeral: true }))
      await zk.close()

      assert.equal((await forget(first, '/tenants')).status, 102)
      const { status, errors } = await forget(first, unit)
      assert.equal(status, 0, errors)
      await assertForgotten()
      assert.deepEqual(await valuesAt(first, other), ['new', 'hunter2'])
      await move(1)
      const undone = await quorate.run([
        'undo',
        unit,
        '--to-time',
        time,
        '--yes',
        '--server',
        connectString,
      ])
      assert.match(undone.errors, /2 nodes, .* was forgotten.*--from DATADIR/)
      await assertForgotten()
      await restoreAsAdvised(first)

      await Promise.all(members.map((member) => member.kill()))
      for (const folder of globSync(`${first.dataDirectory}/**/changes`))
        rmSync(folder, { recursive: true })
      await Promise.all(members.map((member) => member.restart()))
      await servers.awaitSettled()
      await assertForgotten()
      await leak(first, '/missed')
      await members[2]!.kill()
      await servers.group.awaitLeader()
      await first.awaitServing()
      assert.match((await forget(first, '/missed')).errors, /except on server/)
      await members[2]!.restart()
      assert.deepEqual(await valuesAt(members[2]!, '/missed'), ['new'])
      await servers.awaitSettled()
      await servers.wipe(members[1]!)
      await assertForgotten()
    },
  )

test(
  'a member that hangs or is down is named, and forgets when it returns',
  { timeout },
  async () => {
    await using ensemble = await Ensemble.start({ ...threeServers, configuration: [openHistory] })
    const absent = ensemble.member(1)
    const present = ensemble.member(2)
    await leak(absent)
    for (const fault of ['suspend', 'kill'] as const) {
      await absent[fault]()
      const { status, errors } = await forget(present, secret)
      assert.equal(status, 121, errors)
      assert.match(errors, /except on server 1,.*covers every value at or below/)
      assert.deepEqual(await valuesAt(present, secret), ['new'])
    }
    await absent.restart()
    assert.deepEqual(await valuesAt(absent, secret), ['new'])
    assert.equal((await forget(present, secret)).status, 0)
  },
)

test('nothing is forgotten while a member runs Apache ZooKeeper', { timeout }, async () => {
  await using ensemble = await Ensemble.start({
    voters: ['apache', 'quorate', 'quorate'],
    configuration: [openHistory],
  })
  await leak(ensemble.member(2))
  for (const member of ensemble.members) {
    const { status, errors } = await forget(member, secret)
    assert.equal(status, 1, errors)
    assert.match(errors, /Apache ZooKeeper.*Nothing was forgotten/s)
  }
  assert.deepEqual(await valuesAt(ensemble.member(2), secret), ['new', 'hunter2'])
})
