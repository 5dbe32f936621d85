/**
 * A user's program that runs each recipe as an owner, two writers without ADMIN, a reader and an outsider. It prints the outcomes as JSON.
 * It is copied into each release, so it imports only their public API.
 */
import { type Acl, Perms, ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol'
import * as recipes from '@quorate/recipes'

type Use = (zk: ZooKeeper, path: string, user: string) => Promise<unknown>

const writing = Perms.all & ~Perms.admin
const team = [
  entry('owner', Perms.all),
  entry('writer', writing),
  entry('writer2', writing),
  entry('reader', Perms.read),
]
const users = ['writer', 'writer2', 'owner', 'reader', 'outsider'] as const
const clientsByUser = new Map(users.map((user) => [user, new ZooKeeper(process.argv[2]!)]))
const owner = clientsByUser.get('owner')!
const outcomes: Record<string, unknown> = {}
const schema = { parse: String }
const ttlMs = 3_600_000

const uses: Readonly<Record<string, Use>> = {
  mutex: (zk, path, id) => new recipes.Mutex(zk, path, { id }).run(() => aclsBelow(path)),
  reentrantMutex: (zk, path) => new recipes.ReentrantMutex(zk, path).run(() => aclsBelow(path)),
  readLock: (zk, path) => new recipes.ReadWriteLock(zk, path).read.run(() => aclsBelow(path)),
  writeLock: (zk, path) => new recipes.ReadWriteLock(zk, path).write.run(() => aclsBelow(path)),
  semaphore: (zk, path) => new recipes.Semaphore(zk, path, 2).run(() => aclsBelow(path)),
  guardedWrite: (zk, path, user) =>
    new recipes.Mutex(zk, path).run((lock) => lock.guarded.create(`${path}-${user}`, user)),
  barrier: (zk, path, user) => new recipes.Barrier(zk, `${path}/${user}`).set(),
  atomicLong: (zk, path) => recipes.atomicLong(zk, `${path}/value`).add(10),
  async leaderLatch(zk, path, id) {
    await using latch = new recipes.LeaderLatch(zk, path, { id })
    await latch.start()
    return await aclsBelow(path)
  },
  async doubleBarrier(zk, path, id) {
    const barrier = new recipes.DoubleBarrier(zk, path, 1, { id })
    await barrier.enter()
    await barrier.leave()
  },
  async sharedValue(zk, path, user) {
    await using shared = recipes.sharedValue(zk, path, { initial: '' })
    await shared.ready()
    await shared.update((text) => `${text} ${user}`)
  },
  async queue(zk, path, user) {
    const queue = recipes.queue(zk, path)
    for (const item of [1, 2]) await queue.put(`${user} ${item}`)
    return queue.take()
  },
  async lockingQueue(zk, path, user) {
    const queue = recipes.lockingQueue(zk, path)
    for (const priority of [2, 1]) await queue.put(`${user} ${priority}`, { priority })
    await using item = await queue.take()
    await item.consume()
    return item.value
  },
  async cache(zk, path) {
    await using cache = recipes.cache(zk, path)
    await cache.ready()
    return cache.get(path)
  },
  async groupMember(zk, path, id) {
    await using member = recipes.groupMember(zk, path, { id, value: id })
    await member.ready()
    return await aclsBelow(path)
  },
  async serviceDiscovery(zk, path, name) {
    await using _ = await recipes.serviceDiscovery(zk, path).register({ name })
    return await aclsBelow(`${path}/${name}`)
  },
  async persistentNode(zk, path, user) {
    await using node = recipes.persistentNode(zk, `${path}/${user}`, user, { acl: team })
    await node.ready()
    await node.set('changed')
    return await aclsBelow(path)
  },
  async persistentTtlNode(zk, path, user) {
    await using node = recipes.persistentTtlNode(zk, `${path}/${user}`, user, { ttlMs, acl: team })
    await node.ready()
    return await aclsBelow(node.path)
  },
}

function entry(user: string, perms: number): Acl {
  return { perms, id: { scheme: 'digest', id: digestId(`${user}:${user}`) } }
}

/** For the nodes that will be gone when the tree is compared. */
async function aclsBelow(path: string): Promise<string[]> {
  const names = await owner.children(path)
  const acls = await Promise.all(names.map((name) => owner.getAcl(`${path}/${name}`)))
  return acls
    .map(({ acl }) => acl.map(({ id, perms }) => `${id.id.split(':')[0]}:${perms}`).join())
    .toSorted()
}

async function record(step: string, work: Promise<unknown>): Promise<void> {
  process.stderr.write(`> ${step}\n`)
  try {
    outcomes[step] = (await work) ?? 'done'
  } catch (error) {
    const { code } = error as { readonly code?: string }
    if (code === undefined) throw error
    outcomes[step] = code
  }
}

async function asEachUser(step: string, path: string, use: Use): Promise<void> {
  for (const [user, zk] of clientsByUser) await record(`${step} as ${user}`, use(zk, path, user))
}

async function withConfig<T>(
  zk: ZooKeeper,
  path: string,
  use: (config: recipes.Config<string>) => Promise<T>,
): Promise<T> {
  await using config = recipes.config(zk, path, { schema, default: 'default' })
  return await use(config)
}

/** The first user to write creates the history. */
async function shareConfig(first: 'owner' | 'writer'): Promise<void> {
  const name = `config-of-${first}`
  const kept = `/recipes/${name}`
  const deleted = `/recipes/${name}-deleted`
  for (const path of [kept, deleted]) {
    await owner.create(path, '"initial"', { acl: team })
    for (const user of [first, 'writer', 'writer2'] as const)
      await withConfig(clientsByUser.get(user)!, path, (config) => config.set(user))
  }
  await asEachUser(`${name} history`, kept, (zk) =>
    withConfig(zk, kept, async (config) => (await config.history()).map(({ value }) => value)),
  )
  await asEachUser(`${name} rollBack`, kept, (zk) =>
    withConfig(zk, kept, (config) => config.rollBack(2)),
  )
  await record(`${name} delete as owner`, owner.delete(deleted, { recursive: true }))
}

/** An operator has added a reader to a node, and the program then starts again with its own ACL. */
async function resumeTtlNode(): Promise<void> {
  const path = '/recipes/resumed'
  await owner.create(path, 'before', { container: true, acl: team })
  await owner.create(`${path}/touch`, '', { ttl: ttlMs })
  await using node = recipes.persistentTtlNode(owner, path, 'after', {
    ttlMs,
    acl: team.slice(0, -1),
  })
  await node.ready()
  await asEachUser('resumed persistentTtlNode', path, (zk) => zk.get(path))
}

for (const [user, zk] of clientsByUser) await zk.addAuth('digest', `${user}:${user}`)
await owner.create('/recipes', '')
for (const [name, use] of Object.entries(uses)) {
  await owner.create(`/recipes/${name}`, 'initial', { acl: team })
  await asEachUser(name, `/recipes/${name}`, use)
}
await asEachUser('open config', '/recipes/open', (zk, path, user) =>
  withConfig(zk, path, (config) => config.set(user)),
)
await shareConfig('owner')
await shareConfig('writer')
await resumeTtlNode()
for (const zk of clientsByUser.values()) await zk.close()
process.stdout.write(JSON.stringify(outcomes))
