/** Every recipe on a node with an owner, two writers without ADMIN and a reader, which an outsider must not read. */
import assert from 'node:assert/strict'
import { type Acl, creatorAcl, openAcl, Perms, readAcl, type ZooKeeper } from '@quorate/client/core'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { until } from '../../../../harness/wait.ts'
import * as r from '../../src/index.ts'

const names = ['owner', 'first', 'second', 'reader', 'outsider'] as const
export type Users = Readonly<Record<(typeof names)[number], ZooKeeper>>

export interface Scene extends Users {
  /** Does not exist yet. */
  readonly path: string
  /** Whether the leader knows the scheme `ancestor`. */
  readonly copiesAcls: boolean
}

export function grant(user: string, perms: number = Perms.all): Acl {
  return { perms, id: { scheme: 'digest', id: digestId(`${user}:secret`) } }
}

const cdrw = Perms.all & ~Perms.admin
export const acl: readonly Acl[] = [
  grant('owner'),
  grant('first', cdrw),
  grant('second', cdrw),
  grant('reader', Perms.read),
]
const schema = { parse: String }
const ttlMs = 60_000

export async function logInAll(connect: () => ZooKeeper | Promise<ZooKeeper>): Promise<Users> {
  const users: Record<string, ZooKeeper> = {}
  for (const name of names) {
    users[name] = await connect()
    await users[name].addAuth('digest', `${name}:secret`)
  }
  return users as Users
}

/** @returns the code of the history's problem */
export async function write(
  zk: ZooKeeper,
  path: string,
  value: string,
): Promise<string | undefined> {
  await using settings = r.config(zk, path, { schema })
  await settings.set(value)
  return settings.historyProblem?.code
}

export async function historyOf(zk: ZooKeeper, path: string): Promise<string[]> {
  await using settings = r.config(zk, path, { schema })
  return (await settings.history()).map(({ value }) => value)
}

export async function assertShared(scene: Scene, path: string = scene.path): Promise<void> {
  assert.deepEqual((await scene.owner.getAcl(path)).acl, acl, path)
  await assert.rejects(scene.outsider.get(path), { code: 'NoAuth' }, path)
  for (const name of await scene.reader.children(path)) await assertShared(scene, `${path}/${name}`)
}

function knowing(zk: ZooKeeper): ZooKeeper {
  return zk.chroot('/', { defaultAcl: acl })
}

/** Leaves what release 0.6.0 does for a writer without ADMIN. */
export async function lockOut(
  { owner, first, path }: Scene,
  parentAcl: readonly Acl[] = creatorAcl,
): Promise<void> {
  await owner.create(path, '"zero"', { acl })
  await first.create(`${path}/history`, '', { acl: parentAcl })
  await first.create(`${path}/history/0000000000`, '"zero"', { acl: creatorAcl })
}

/** Calls `check` while the recipe's nodes exist. */
type Use = (zk: ZooKeeper, path: string, check: () => Promise<void>) => Promise<unknown>

function whileReady(
  open: (zk: ZooKeeper, path: string) => AsyncDisposable & { ready(): Promise<unknown> },
): Use {
  return async (zk, path, check) => {
    await using recipe = open(zk, path)
    await recipe.ready()
    await check()
  }
}

const usesByRecipe: Record<string, Use> = {
  Mutex: (zk, path, check) => new r.Mutex(zk, path).run(check),
  ReadWriteLock: (zk, path, check) => new r.ReadWriteLock(zk, path).write.run(check),
  Semaphore: (zk, path, check) => new r.Semaphore(zk, path, 2).run(check),
  MultiLock: (zk, path, check) => new r.MultiLock(zk, [`${path}/a`, `${path}/b`]).run(check),
  runAsLeader: (zk, path, check) => r.runAsLeader(zk, path, check),
  Barrier: (zk, path, check) => new r.Barrier(zk, path).set().then(check),
  counter: (zk, path, check) => r.counter(zk, path).increment().then(check),
  atomicLong: (zk, path, check) => r.atomicLong(zk, path).increment().then(check),
  queue: (zk, path, check) => r.queue(zk, path).put('item').then(check),
  priorityQueue: (zk, path, check) => r.priorityQueue(zk, path).put('item').then(check),
  config: (zk, path, check) => write(zk, path, 'value').then(check),
  cache: whileReady((zk, path) => r.cache(zk, path)),
  sharedValue: whileReady((zk, path) => r.sharedValue(zk, path, { initial: 'value' })),
  groupMember: whileReady((zk, path) => r.groupMember(zk, path, { id: 'a', value: 'value' })),
  heartbeat: whileReady((zk, path) => r.heartbeat(zk, path, { id: 'a', intervalMs: ttlMs })),
  persistentNode: whileReady((zk, path) => r.persistentNode(zk, path, 'value')),
  persistentTtlNode: whileReady((zk, path) => r.persistentTtlNode(zk, path, 'value', { ttlMs })),
  async LeaderLatch(zk, path, check) {
    await using latch = new r.LeaderLatch(zk, path)
    await latch.start()
    await check()
  },
  async DoubleBarrier(zk, path, check) {
    const barrier = new r.DoubleBarrier(zk, path, 1)
    await barrier.enter()
    await check()
    await barrier.leave()
  },
  async lockingQueue(zk, path, check) {
    const items = r.lockingQueue(zk, path)
    await items.put('item')
    await using _ = await items.take()
    await check()
  },
  async party(zk, path, check) {
    await using members = r.party(zk, path)
    await using _ = await members.join('a')
    await check()
  },
  async setPartitioner(zk, path, check) {
    await using shares = r.setPartitioner(zk, path, { items: ['a'], settleMs: 1 })
    for await (const _ of shares) return await check()
  },
  async serviceDiscovery(zk, path, check) {
    await using _ = await r
      .serviceDiscovery(zk, path)
      .register({ name: 'a', address: 'b', port: 1 })
    await check()
  },
}

export const sharedNodeCases: Record<string, (scene: Scene) => Promise<void>> = {
  async 'writers without the hashes keep a history for all, or report that they cannot'(scene) {
    const { owner, first, second, reader, path, copiesAcls } = scene
    await owner.create(path, '"zero"', { acl })
    const problem = copiesAcls ? undefined : 'HistoryIncomplete'
    assert.equal(await write(first, path, 'one'), problem)
    assert.equal(await write(second, path, 'two'), problem)
    await assertShared(scene)
    await write(owner, path, 'three')
    assert.deepEqual(await historyOf(reader, path), [
      'three',
      'two',
      ...(copiesAcls ? ['one', 'zero'] : []),
    ])
    for (const zk of [owner, first, second]) {
      await using settings = r.config(zk, path, { schema })
      await settings.rollBack(2)
      assert.equal(settings.value, 'two')
    }
    await assert.rejects(write(reader, path, 'four'), { code: 'NoAuth' })
    await assertShared(scene)
    await owner.delete(path, { recursive: true })
  },

  async 'the only digest user keeps a history without ADMIN'({ first, path }) {
    await first.create(path, '"zero"', { acl: [grant('first', cdrw)] })
    await write(first, path, 'one')
    assert.deepEqual(await historyOf(first, path), ['one', 'zero'])
  },

  async 'a removed reader sees no new version, and no old one after a write with ADMIN'({
    owner,
    first,
    reader,
    path,
  }) {
    await write(knowing(owner), path, 'zero')
    await owner.setAcl(path, acl.slice(0, 3))
    assert.equal(await write(knowing(first), path, 'one'), undefined)
    assert.deepEqual(await historyOf(reader, path), ['zero'])
    await write(owner, path, 'two')
    await assert.rejects(reader.get(`${path}/history/0000000000`), { code: 'NoAuth' })
  },

  async 'an added writer reports its gaps, and keeps a history after a write with ADMIN'({
    owner,
    first,
    path,
  }) {
    await write(owner.chroot('/', { defaultAcl: creatorAcl }), path, 'zero')
    await owner.setAcl(path, acl)
    await using settings = r.config(knowing(first), path, { schema })
    const problem = (): string | undefined => settings.historyProblem?.code
    await settings.ready()
    await settings.set('one')
    assert.equal(problem(), 'HistoryIncomplete')
    await write(owner, path, 'two')
    await settings.set('three')
    assert.equal(problem(), undefined)
    // It may not read the first entry, but has seen that version itself.
    assert.equal((await settings.history()).length, 4)
    assert.equal((await historyOf(first, path)).length, 3)
    assert.equal(problem(), 'HistoryIncomplete')
  },

  async 'a configuration that becomes public keeps its earlier versions private'({
    owner,
    outsider,
    path,
  }) {
    await write(knowing(owner), path, 'secret')
    await owner.setAcl(path, [grant('owner'), ...readAcl])
    await write(owner, path, 'public')
    assert.deepEqual(await historyOf(outsider, path), ['public'])
  },

  async 'a writer closes an open history'(scene) {
    const { owner, first, path, copiesAcls } = scene
    await write(owner, path, 'zero')
    await owner.setAcl(path, acl)
    await write(copiesAcls ? first : knowing(first), path, 'one')
    await assertShared(scene)
  },

  async "a writer takes over a TTL node whose child is another's"({ owner, first, path }) {
    await owner.create(path, '', { container: true, acl })
    await owner.create(`${path}/touch`, '', { ttl: ttlMs, acl: creatorAcl })
    const { czxid } = (await owner.exists(`${path}/touch`))!
    await using _ = r.persistentTtlNode(first, path, 'value', { ttlMs, acl: creatorAcl })
    await until(async () => (await owner.getWithStat(`${path}/touch`)).stat.czxid !== czxid)
    assert.deepEqual((await owner.getAcl(path)).acl, acl)
  },
}

for (const [name, use] of Object.entries(usesByRecipe))
  sharedNodeCases[`${name} keeps its nodes for exactly the users of the default ACL`] = async (
    scene,
  ) => {
    const { owner, first, second, path } = scene
    await owner.create(path, '', { acl })
    for (const zk of [first, second, owner])
      await use(knowing(zk), `${path}/recipe`, () => assertShared(scene))
    await owner.delete(path, { recursive: true })
  }

for (const [name, parentAcl] of Object.entries({ history: creatorAcl, version: acl }))
  sharedNodeCases[`a writer shares the ${name} that only it could read`] = async (scene) => {
    const { owner, first, path, copiesAcls } = scene
    await lockOut(scene, parentAcl)
    await write(copiesAcls ? first : knowing(first), path, 'one')
    await assertShared(scene)
    assert.deepEqual(await historyOf(owner, path), ['one', 'zero'])
  }

const published = [grant('owner'), ...readAcl]
for (const [name, set, expected] of [
  ['keeps the users that an operator added', acl, acl],
  ['stays public if an operator made it so', published, published],
  ['closes an open node, but not to its users', [...openAcl, ...acl.slice(1)], acl],
] as const)
  sharedNodeCases[`a TTL node ${name}`] = async ({ owner, reader, path }) => {
    await owner.create(path, '', { container: true, acl: creatorAcl })
    await owner.create(`${path}/touch`, '', { ttl: ttlMs, acl: creatorAcl })
    await owner.setAcl(path, set)
    await using node = r.persistentTtlNode(owner, path, 'value', { ttlMs, acl: creatorAcl })
    await node.ready()
    assert.equal(await reader.get(path), 'value')
    await until(async () => (await owner.exists(`${path}/touch`))?.aversion === 1)
    for (const it of [path, `${path}/touch`])
      assert.deepEqual((await owner.getAcl(it)).acl, expected)
  }
