import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { creatorAcl, Perms, readAcl, ZooKeeper } from '@quorate/client/core'
import { nodeWorld } from '@quorate/client/node/node-world'
import { until } from '../../../harness/wait.ts'
import { config, Mutex, persistentTtlNode, queue } from '../src/index.ts'
import { grant } from './support/shared-node-cases.ts'
import { other as stranger, path, server, useTwoClients } from './support/shared-server.ts'

useTwoClients()

const schema = { parse: String }
const withoutAdmin = Perms.all & ~Perms.admin

async function login(user: string): Promise<ZooKeeper> {
  const zk = await server.client()
  await zk.addAuth('digest', `${user}:secret`)
  return zk
}

async function write(zk: ZooKeeper, value: string): Promise<void> {
  await using settings = config(zk, path, { schema, historyMax: 3 })
  await settings.set(value)
}

async function historyOf(zk: ZooKeeper): Promise<string[]> {
  await using settings = config(zk, path, { schema })
  return (await settings.history()).map(({ value }) => value)
}

async function assertPrivate(owner: ZooKeeper, node = path): Promise<void> {
  await assert.rejects(stranger.get(node), { code: 'NoAuth' }, node)
  await assert.rejects(stranger.set(node, ''), { code: 'NoAuth' }, node)
  for (const name of await owner.children(node)) await assertPrivate(owner, `${node}/${name}`)
}

describe("the client's default ACL", () => {
  it('applies to every kind of create that names none, also in a view', async () => {
    const zk = (await login('ann')).chroot('/', { defaultAcl: creatorAcl })
    await zk.create(`${path}/a/b`, '', { createParents: true })
    const view = zk.chroot(path)
    await view.transaction().create('/c').createIfAbsent('/d').commit()
    await view.update('/e', () => '', { create: true })
    await view.create('/f', '', { protected: true })
    await assertPrivate(zk)
    await view.create('/g', 'public', { acl: readAcl })
    assert.equal(await stranger.get(`${path}/g`), 'public')
  })

  it('applies to the nodes of recipes and to their parents', async () => {
    const zk = (await login('ann')).chroot('/', { defaultAcl: creatorAcl })
    await using _ = await new Mutex(zk, `${path}/lock`).acquire()
    await queue(zk, `${path}/queue`).put('item')
    await using settings = config(zk, `${path}/config`, { schema })
    await settings.set('one')
    await assertPrivate(zk)
  })
})

describe("a configuration's history", () => {
  it('is open only to the users of its node', async () => {
    const ann = await login('ann')
    const bob = await login('bob')
    await ann.create(path, '"zero"', {
      acl: [grant('ann'), grant('bob', Perms.read | Perms.write)],
    })
    await write(ann, 'one')
    await assertPrivate(ann)
    for (const value of ['two', 'three']) await write(bob, value)
    await assertPrivate(bob)
    assert.deepEqual(await historyOf(bob), ['three', 'two', 'one'])
  })

  it('is restricted by the next write after its node was', async () => {
    const ann = await login('ann')
    await write(ann, 'zero')
    await ann.setAcl(path, creatorAcl)
    await write(ann, 'one')
    await assertPrivate(ann)
  })

  it('gets the hashes that its writer may not see from the default ACL', async () => {
    const acl = [grant('ann'), grant('bob', withoutAdmin)]
    const ann = await login('ann')
    await ann.create(path, '"zero"', { acl })
    await write((await login('bob')).chroot('/', { defaultAcl: [...acl, ...readAcl] }), 'one')
    await assertPrivate(ann)
    assert.deepEqual(await historyOf(ann), ['one', 'zero'])
  })

  it('is kept by a writer without a login', async () => {
    await stranger.create(path, '"zero"', {
      acl: [grant('ann'), { ...readAcl[0], perms: withoutAdmin }],
    })
    await write(stranger, 'one')
    assert.deepEqual(await historyOf(stranger), ['one', 'zero'])
  })

  it('causes one warning for consecutive writes that it excludes', async () => {
    const warnings: string[] = []
    const warn = (error: Error): void => void warnings.push(error.message.split(':')[0])
    await using zk = new ZooKeeper(server.connectString, {}, { ...nodeWorld, warn })
    await zk.create(path, '"zero"')
    await zk.create(`${path}/history`, '', { acl: readAcl })
    await using settings = config(zk, path, { schema })
    for (const value of ['one', 'two']) await settings.set(value)
    assert.deepEqual(warnings, ['HistoryIncomplete'])
  })

  it('neither stops a writer that was added later, nor shows it the earlier values', async () => {
    const ann = await login('ann')
    const bob = await login('bob')
    await ann.create(path, '"zero"', { acl: creatorAcl })
    await write(ann, 'one')
    await ann.setAcl(path, [grant('ann'), grant('bob')])
    await write(bob, 'two')
    await assert.rejects(historyOf(bob), { code: 'NoAuth' })
    await write(ann, 'three')
    assert.deepEqual(await historyOf(ann), ['three', 'two', 'one'])
  })
})

for (const exists of [false, true])
  it(`the ACL of a TTL node covers its child${exists ? ', and a node that it takes over' : ''}`, async () => {
    const ann = await login('ann')
    if (exists) await ann.create(path, '', { container: true })
    await using node = persistentTtlNode(ann, path, 'secret', { ttlMs: 60_000, acl: creatorAcl })
    await node.ready()
    await until(async () => (await ann.children(path)).length > 0)
    await assertPrivate(ann)
  })
