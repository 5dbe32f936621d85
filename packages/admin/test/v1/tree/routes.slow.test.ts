import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { LeaderLatch, Mutex, ReadWriteLock, Semaphore } from '@quorate/recipes'
import { until } from '../../../../../harness/wait.ts'
import type { LockContender, LockList } from '../../../src/v1/contract/locks.ts'
import type {
  ChildNames,
  ChildrenPage,
  DeletedNodes,
  NodeAcl,
  NodeStat,
  NodeValue,
  TreeNode,
  WrittenNode,
} from '../../../src/v1/contract/nodes.ts'
import type { SearchResult } from '../../../src/v1/contract/search.ts'
import { search } from '../../../src/v1/tree/search.ts'
import { startAdminServer } from '../../admin-fixture.ts'
import { alice, aliceOnly, text, TreeClient } from './tree-client.ts'

const server = await startAdminServer({ 'jute.maxbuffer': 200_000 })
after(() => server[Symbol.asyncDispose]())
const zk = await server.client()
await zk.addAuth('digest', alice)
const api = new TreeClient(server)
const asAlice = new TreeClient(server, alice)

async function createChildren(parent: string, count: number): Promise<void> {
  await zk.create(parent)
  for (let start = 0; start < count; start += 1000) {
    const transaction = zk.transaction()
    for (let i = start; i < Math.min(count, start + 1000); i++)
      transaction.create(`${parent}/n${String((i * 7919) % count).padStart(5, '0')}`)
    await transaction.commit()
  }
}

describe('nodes', () => {
  it('keeps null, empty, text and binary values at paths with special characters', async () => {
    const values: NodeValue[] = [
      null,
      text(''),
      text('\uFEFFé\r\n😀'),
      { encoding: 'base64', data: '/wD+' },
      { encoding: 'base64', data: 'AAAAAQ==' },
    ]
    for (const [i, value] of values.entries()) {
      const path = `/a b+%2F?#&=<i>"\\é$&..${i}`
      assert.equal((await api.send('POST node', { path }, { value })).status, 201)
      const node = await api.ok<TreeNode>('GET node', { path })
      assert.deepEqual(node.value, value)
      assert.equal(node.stat.czxid, `0x${(await zk.exists(path))!.czxid.toString(16)}`)
    }
  })

  it('refuses bad input with a code', async () => {
    assert.equal(await api.failure('GET node', { path: '/a/' }), '400 INVALID_REQUEST')
    assert.equal(await api.failure('GET node', { path: '/none' }), '404 NO_NODE')
    const create = (body: object, path = '/bad'): Promise<string> =>
      api.failure('POST node', { path }, body)
    assert.equal(await create({}, 'bad'), '400 BAD_ARGUMENTS')
    assert.equal(await create({}, '/zookeeper'), '409 NODE_EXISTS')
    assert.equal(await create({ value: text('\uD800') }), '400 INVALID_REQUEST')
    assert.equal(await create({ value: { encoding: 'base64', data: '*' } }), '400 INVALID_REQUEST')
    assert.equal(await create({ ephemeral: true }), '400 INVALID_REQUEST')
    assert.equal(await create({ value: text('x'.repeat(200_001)) }), '413 TOO_LARGE')
    const acl = [{ scheme: 'ip', id: 'none', permissions: ['read'] }]
    assert.equal(await create({ acl }), '400 INVALID_ACL')
    const remove = { path: '/', version: -1, recursive: true }
    assert.equal(await api.failure('DELETE node', remove), '400 BAD_ARGUMENTS')
    assert.equal(
      await api.failure('DELETE node', { path: '/a', version: '' }),
      '400 INVALID_REQUEST',
    )
  })

  it('creates a sequential node with its parents', async () => {
    const body = { sequential: true, createParents: true }
    const { path } = await api.ok<WrittenNode>('POST node', { path: '/s/q/' }, body)
    assert.equal(path, '/s/q/0000000000')
  })

  it('creates a restored node with its version, or writes nothing', async () => {
    const query = { path: '/restored' }
    const version = 2_500
    const refuse = (more: object) => api.failure('POST node', query, { version, ...more })
    assert.equal(await refuse({ sequential: true }), '400 BAD_ARGUMENTS')
    assert.equal(await refuse({ value: text('x'.repeat(200_001)) }), '413 TOO_LARGE')
    const { stat } = await api.ok<WrittenNode>('POST node', query, { version })
    assert.equal(stat.version, version)
    assert.equal(await refuse({}), '409 NODE_EXISTS')
  })

  it('reports a conflict with the current Stat and overwrites nothing', async () => {
    const query = { path: await zk.create('/edited', 'first') }
    const { czxid } = (await api.ok<TreeNode>('GET node', query)).stat
    await api.ok('PUT node', query, { value: text('second'), version: 0, czxid })
    const edit = { value: text('lost'), version: 0, czxid }
    const { status, json } = await api.send('PUT node', query, edit)
    assert.deepEqual([status, (json['stat'] as NodeStat).version], [409, 1])
    assert.equal(await zk.get('/edited'), 'second')
    await zk.delete('/edited')
    await zk.create('/edited', 'new')
    assert.equal(await api.failure('PUT node', query, edit), '409 BAD_VERSION')
    assert.equal(await zk.get('/edited'), 'new')
  })

  it('sets an ACL at the expected version, and applies it', async () => {
    const query = { path: await zk.create('/guarded') }
    const acl = [{ scheme: 'auth', id: '', permissions: ['read', 'admin'] }]
    assert.equal(await asAlice.failure('PUT acl', query, { acl, aversion: 3 }), '409 BAD_VERSION')
    await asAlice.ok('PUT acl', query, { acl, aversion: 0 })
    assert.deepEqual((await asAlice.ok<NodeAcl>('GET acl', query)).acl, [
      { ...aliceOnly[0].id, permissions: ['read', 'admin'] },
    ])
    assert.equal(await api.failure('GET node', query), '403 NO_AUTH')
    assert.equal(await new TreeClient(server, 'alice:x').failure('GET node', query), '403 NO_AUTH')
  })

  it('deletes nothing of a subtree that is too large or has another version', async () => {
    await createChildren('/doomed', 1500)
    const query = { path: '/doomed', version: 0, recursive: true }
    const failure = (more: object): Promise<string> =>
      api.failure('DELETE node', { ...query, ...more })
    assert.equal(await failure({ recursive: false }), '409 NOT_EMPTY')
    assert.equal(await failure({ version: 1 }), '409 BAD_VERSION')
    assert.equal(await failure({ descendantsMax: 1499 }), '409 SUBTREE_TOO_LARGE')
    assert.equal((await api.ok<DeletedNodes>('DELETE node', query)).deletedCount, 1501)
    assert.equal(await zk.exists('/doomed'), null)
  })
})

const page = (query: object): Promise<ChildrenPage> =>
  asAlice.ok('GET children', { path: '/wide', limit: 2, ...query })
const names = async (query: object): Promise<string> =>
  (await page(query)).children.map(({ name }) => name).join()

describe('children', () => {
  it('pages, orders and filters a long list, and checks the ACL of a cached one', async () => {
    await createChildren('/wide', 10_000)
    await zk.setAcl('/wide', aliceOnly)
    assert.equal(await names({}), 'n00000,n00001')
    assert.equal(await names({ after: (await page({})).next }), 'n00002,n00003')
    assert.equal(await names({ offset: 9000 }), 'n09000,n09001')
    assert.equal(await names({ order: 'desc', after: 'n05000x' }), 'n05000,n04999')
    const last = await page({ filter: 'N0999', offset: 8 })
    assert.deepEqual([last.total, last.offset, last.next], [10, 8, null])
    assert.equal(await api.failure('GET children', { path: '/wide' }), '403 NO_AUTH')
    await zk.delete('/wide/n00000')
    const changed = await page({ after: '' })
    assert.equal(changed.children[0].state, changed.isStale ? 'missing' : 'readable')
    await asAlice.ok('POST node', { path: '/wide/a' }, {})
    assert.equal(await names({ after: '' }), 'a,n00001')
    const query = { path: '/wide', after: 'n09996', limit: 2 }
    const { names: listed, next } = await asAlice.ok<ChildNames>('GET child-names', query)
    assert.deepEqual([listed, next], [['n09997', 'n09998'], 'n09998'])
    assert.equal(await api.failure('GET child-names', query), '403 NO_AUTH')
  })
})

describe('search', async () => {
  await zk.create('/find/Needle(1', 'hay', { createParents: true })
  await zk.create('/find/open', 'a NEEDLE( here')
  await zk.create('/find/closed', 'needle(', { acl: aliceOnly })
  await zk.create('/find/closed/needle(2')
  const query = { path: '/find', text: 'needle(', in: 'both' }

  it('finds names and values, but only those that the user can read', async () => {
    assert.deepEqual(await api.ok('GET search', query), {
      visitedCount: 4,
      deniedCount: 1,
      stoppedBy: null,
      matches: [
        { path: '/find/Needle(1', in: 'name', excerpt: null },
        { path: '/find/open', in: 'value', excerpt: 'a NEEDLE( here' },
      ],
    })
    assert.equal((await asAlice.ok<SearchResult>('GET search', query)).matches.length, 4)
    const children = await api.ok<ChildrenPage>('GET children', { path: '/find' })
    assert.deepEqual(children.children[1], { name: 'closed', state: 'denied', stat: null })
  })

  it('reports the limit that stopped it', async () => {
    const cut = await api.ok<SearchResult>('GET search', { ...query, limit: 1 })
    assert.deepEqual([cut.matches.length, cut.stoppedBy], [1, 'results'])
    const bytes = zk.chroot('/find', { codec: 'bytes' })
    const few = await search(bytes, { text: 'x' }, { nodesMax: 2, durationMs: 60_000 })
    assert.deepEqual([few.visitedCount, few.stoppedBy], [2, 'nodes'])
    const late = await search(bytes, { text: 'x' }, { nodesMax: 9, durationMs: 0 })
    assert.equal(late.stoppedBy, 'time')
  })
})

const kinds = (all: LockContender[]): string =>
  all.map(({ layout, mode }) => `${layout} ${mode}`).join()

/** Each lock as its path, its recipe, and the values of its holders, undecided clients and waiters. */
async function summary(path: string): Promise<string[][]> {
  const { locks } = await api.ok<LockList>('GET locks', { path })
  return locks.map((lock) => {
    const lists = [lock.holders, lock.undecided, lock.waiters]
    const counts = [lock.holderCount, lock.undecidedCount, lock.waiterCount]
    assert.deepEqual(
      counts,
      lists.map(({ length }) => length),
    )
    return [
      lock.path,
      lock.recipe,
      ...lists.map((list) => list.map(({ value }) => value?.data).join()),
    ]
  })
}

describe('locks', () => {
  const options = { ephemeral: true, sequential: true, createParents: true }

  it('lists the holders and waiters of each layout, without what the user cannot read', async () => {
    await new Mutex(zk, '/locks/mutex', { id: 'first' }).acquire()
    await zk.create('/locks/mutex/_c_0-lock-', 'secret', { ...options, acl: aliceOnly })
    await new ReadWriteLock(zk, '/locks/rw').read.acquire()
    for (const name of [
      'rw/z__READ__',
      'rw/y__WRIT__',
      'rw/x__READ__',
      'py/b__lock__',
      'py/a__rlock__',
    ])
      await zk.create(`/locks/${name}`, '', options)
    await zk.create('/locks/private', '', { acl: aliceOnly })
    await zk.create('/locks/private/lock-', '', options)
    const { locks, deniedCount } = await api.ok<LockList>('GET locks', { path: '/locks' })
    assert.deepEqual(
      locks.map(({ path, holders, waiters }) => [path, kinds(holders), kinds(waiters)]),
      [
        ['/locks/mutex', 'curator exclusive', 'curator exclusive'],
        ['/locks/py', 'kazoo exclusive', 'kazoo shared'],
        ['/locks/rw', 'curator shared,curator shared', 'curator exclusive,curator shared'],
      ],
    )
    const holder = locks[0].holders[0]
    const waiter = locks[0].waiters[0]
    assert.deepEqual([BigInt(holder.sessionId!), holder.value], [zk.sessionId, text('first')])
    assert.deepEqual([waiter.sessionId, waiter.value, deniedCount], [null, null, 1])
  })

  it('lists all locks in pages, and counts each unreadable subtree once', async () => {
    for (const name of ['a', 'b/hidden/x', 'b/hidden/y', 'c', 'd', 'e'])
      await zk.create(`/paged/${name}/_c_0-lock-`, '', options)
    await zk.setAcl('/paged/b', aliceOnly)
    const first = await api.ok<LockList>('GET locks', { path: '/paged', limit: 1 })
    const second = await api.ok<LockList>('GET locks', { path: '/paged', after: first.next! })
    assert.deepEqual(
      [first, second].map((list) => [
        list.locks.map(({ path }) => path),
        list.deniedCount,
        list.next,
      ]),
      [
        [['/paged/a'], 0, '/paged/a'],
        [['/paged/c', '/paged/d', '/paged/e'], 1, null],
      ],
    )
    const { locks } = await asAlice.ok<LockList>('GET locks', { path: '/paged' })
    assert.equal(locks.length, 6)
  })

  it('shows the persistent nodes of a lock whose path is given', async () => {
    await zk.create('/stuck/_c_0-lock-', 'stuck', { ...options, ephemeral: false })
    assert.deepEqual(await summary('/stuck'), [['/stuck', 'mutex', 'stuck', '', '']])
  })

  it("lists a semaphore's blocked client as a waiter, wherever the scan starts", async () => {
    const other = await server.client()
    const leaseOf = (client: typeof zk, id: string) =>
      new Semaphore(client, '/sem', 2, { id }).acquire()
    const a = await leaseOf(zk, 'a')
    const b = await leaseOf(other, 'b')
    assert.deepEqual(await summary('/sem'), [['/sem', 'semaphore', 'a,b', '', '']])
    const c = leaseOf(other, 'c')
    await until(async () => (await zk.children('/sem/leases')).length === 3)
    const d = leaseOf(zk, 'd')
    await until(async () => (await zk.children('/sem/locks')).length === 2)
    for (const root of ['/sem', '/sem/locks', '/sem/leases'])
      assert.deepEqual(await summary(root), [['/sem', 'semaphore', 'a,b', '', 'c,d']])
    await a.release()
    await c
    await until(async () => (await zk.children('/sem/leases')).length === 3)
    assert.deepEqual(await summary('/sem'), [['/sem', 'semaphore', 'b,c', '', 'd']])
    await zk.setAcl('/sem/locks', aliceOnly)
    assert.deepEqual(await summary('/sem'), [['/sem', 'semaphore', 'b,c', 'd', '']])
    await b.release()
    await d
  })

  it('names a holder only if the layout proves it', async () => {
    await using latch = new LeaderLatch(zk, '/layouts/latch', { id: 'leader' })
    await latch.start()
    await zk.create(`/layouts/pool/${'f'.repeat(32)}`, 'lease', { createParents: true })
    await zk.create(`/layouts/digests/${'f'.repeat(32)}`, '', { createParents: true })
    await zk.create('/layouts/empty/leases', '', { createParents: true })
    const valueByPrefix = {
      'app/leases/dhcp-': '',
      'app/locks/_c_0-lock-': 'mutex',
      'blocks/block-': '',
      'empty/locks/_c_0-lock-': 'first',
      'foreign/lock-': 'foreign',
      'kazoo/a__rlock__': 'reader',
      'kazoo/b__lock__': 'writer',
      'latch/_c_0-latch-': 'next',
      'mixed/a__lock__': 'kazoo 1',
      'mixed/_c_0-lock-': 'curator',
      'mixed/b__lock__': 'kazoo 2',
      'nested/a__WRIT__': 'writer',
      'nested/b__READ__': 'reader',
      'pool-__lock__/a__lock__': 'blocked',
    }
    for (const [prefix, value] of Object.entries(valueByPrefix))
      await zk.create(`/layouts/${prefix}`, value, options)
    assert.deepEqual(await summary('/layouts'), [
      ['/layouts/app/locks', 'mutex', 'mutex', '', ''],
      ['/layouts/empty', 'unknown', '', 'first', ''],
      ['/layouts/foreign', 'unknown', '', 'foreign', ''],
      ['/layouts/kazoo', 'read-write-lock', '', 'reader', 'writer'],
      ['/layouts/latch', 'leader-latch', 'leader', '', 'next'],
      ['/layouts/mixed', 'mutex', 'kazoo 1', 'curator', 'kazoo 2'],
      ['/layouts/nested', 'read-write-lock', 'writer', 'reader', ''],
      ['/layouts/pool', 'semaphore', 'lease', '', 'blocked'],
    ])
  })
})

describe('the watch stream', () => {
  it('reports the changes of readable nodes, also after another stream has closed', async () => {
    await zk.create('/hidden', '', { acl: aliceOnly })
    const other = api.watch('/live')
    await other.next()
    const stream = api.watch('/live', '/hidden')
    assert.deepEqual((await stream.next()).value, {
      type: 'ready',
      nodes: [
        { path: '/live', state: 'missing', stat: null },
        { path: '/hidden', state: 'denied', stat: null },
      ],
    })
    await other.return(undefined)
    const next = async (): Promise<unknown> => {
      const { value } = await stream.next()
      return value?.type === 'change' ? `${value.path} ${value.changes.join()}` : value
    }
    await zk.set('/hidden', 'x')
    await zk.create('/live')
    assert.equal(await next(), '/live created')
    await zk.transaction().set('/live', 'x').create('/live/child').commit()
    assert.equal(await next(), '/live value,children')
    await zk.delete('/live', { recursive: true })
    assert.equal(await next(), '/live deleted')
    await stream.return(undefined)
  })
})

describe('the OpenAPI document', () => {
  it('describes the routes with their parameters', async () => {
    type Paths = Record<string, Record<string, { parameters?: { name: string }[] }>>
    const { paths } = await api.ok<{ paths: Paths }>('GET openapi.json')
    for (const name of ['whoami', 'acl', 'children', 'search', 'locks', 'watch', 'sessions'])
      assert.ok(`/v1/${name}` in paths, name)
    assert.ok(Object.keys(paths).every((path) => path.startsWith('/v1/')))
    assert.deepEqual(
      paths['/v1/node']['delete'].parameters!.map(({ name }) => name),
      ['path', 'version', 'czxid', 'recursive', 'descendantsMax'],
    )
    assert.match(JSON.stringify(paths['/v1/watch']), /text\/event-stream.*"ready"/)
  })
})
