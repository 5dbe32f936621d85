/** A client reads a past only if it could read it then and can read the path now, in every mode and across a unit's moves. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { Perms, type ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { adminLogin, adminRequest } from '../../harness/admin-api.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { ModeServers } from '../mode-servers.ts'

const unit = '/tenants/a'
const password = 'a-long-enough-password'
const passwordFile = `${scratchDirectory('past')}/password`
writeFileSync(passwordFile, password, { mode: 0o600 })

async function valuesOf(zk: ZooKeeper, name: string): Promise<unknown[]> {
  await zk.sync(unit)
  const values = []
  for (let before: string | undefined; ;) {
    const page = await zk.history(`${unit}/${name}`, { limit: 1, before })
    values.push(...page.entries.flatMap(({ value }) => value ?? []))
    if ((before = page.next) === undefined) return values
  }
}

async function sceneOf(servers: ModeServers, operator: PartitionOperator) {
  const { group, mode } = servers
  const edit = (method: string, path: string, body = {}) =>
    adminRequest(group.members[1]!, `/v1/access/${path}`, body, method)
  const run = (name: string, ...words: string[]) =>
    quorate.run([
      ...words,
      '--server',
      group.connectString,
      ...mode.commandFlags,
      '--digest-user',
      name,
      '--digest-password-file',
      passwordFile,
    ])
  const tenant = async (name: string) => {
    await edit('POST', 'users', { name, password, roles: ['tenant'] })
    const zk = servers.connect({ onExpired: 'renew' })
    await zk.addAuth('digest', `${name}:${password}`)
    return zk
  }
  const move = async (to: number) => mode.isPartitioned && (await operator.place(unit, to))
  const grant = (subject: string) =>
    edit('PUT', 'grants', { subject, path: '/tenants', allow: 'write' })
  if (mode.isPartitioned) await operator.zk.addAuth('digest', adminLogin)
  await edit('PUT', 'mode', { mode: 'enforce' })
  await grant('role:tenant')
  return { edit, run, tenant, move, grant }
}

for (const name of ['zab,joined', 'raft,rocksdb,tls', 'paxos,partitions'])
  test(`nobody reads another's past: ${name}`, { timeout: 240_000 }, async () => {
    await using servers = new ModeServers(`${name},no-backups`)
    const { connectString, members } = await servers.start([])
    await using operator = new PartitionOperator(connectString)
    const { edit, run, tenant, move, grant } = await sceneOf(servers, operator)
    const first = await tenant('first')
    await first.create(`${unit}/kept`, 'oldest', { createParents: true })
    await move(1)
    const stream = first.changes(unit, { recursive: true })
    await stream.opened()
    const from = stream.cursor
    await stream.return()
    await first.delete(await first.create(`${unit}/gone`, 'secret'))
    await first.set(`${unit}/kept`, 'at the grant')

    const second = await tenant('second')
    const refused = await run('second', 'undo', unit, '--deleted', '--yes')
    assert.match(refused.errors, /UNDO_DENIED/)
    assert.doesNotMatch(refused.output + refused.errors, /gone/)
    assert.deepEqual(await valuesOf(second, 'kept'), ['at the grant'])
    await second.delete(`${unit}/kept`)
    const undone = await run('second', 'undo', unit, '--deleted', '--yes')
    assert.equal(undone.status, 0, undone.errors)
    assert.match(undone.output + undone.errors, /may not read some changes/)
    await first.delete(await first.create(`${unit}/leak`, 'hunter2'))
    await move(2)
    assert.deepEqual(await valuesOf(second, 'leak'), ['hunter2'])
    const id = { scheme: 'digest', id: digestId(`first:${password}`) }
    await first.create(`${unit}/leak`, 'private', { acl: [{ perms: Perms.all, id }] })

    // None of these interrupts the first tenant's access.
    await grant('role:tenant')
    await grant('role:other')
    for (const route of ['/v1/access', '/v1/access/report']) await adminRequest(members[0]!, route)
    await edit('PATCH', 'users', {
      name: 'first',
      roles: ['other'],
      rotation: { keepOldMs: 600_000 },
    })
    for (const member of members) {
      await member.stop()
      await member.restart()
      await (servers.mode.isPartitioned ? operator.untilSettled() : servers.awaitSettled())
    }
    assert.deepEqual(await valuesOf(first, 'gone'), ['secret'])
    assert.deepEqual(await valuesOf(first, 'leak'), ['private', 'hunter2'])
    assert.equal(
      (await first.changes(unit, { recursive: true, from }).next()).value?.value,
      'secret',
    )
    assert.deepEqual([await valuesOf(second, 'gone'), await valuesOf(second, 'leak')], [[], []])
    assert.deepEqual(
      [...new Set((await valuesOf(second, 'kept')).filter(Boolean))],
      ['at the grant'],
    )
    assert.equal(await second.get(`${unit}/kept`), 'at the grant')
    await assert.rejects(second.changes(unit, { recursive: true, from }).next(), {
      code: 'CursorExpired',
      message: /before your grant/,
    })
    const watch = await run('second', 'watch', unit, '--recursive', '--from', from!)
    assert.match(watch.errors, /before your grant/)
  })
