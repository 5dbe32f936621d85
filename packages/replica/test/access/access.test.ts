import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Perms } from '@quorate/protocol/client/acl'
import {
  pathRecord,
  pathWatchRequest,
  reconfigRequest,
} from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { ipIdentity } from '@quorate/tree/acl/identity'
import { AccessPolicy, Principal } from '../../src/access/access-policy.ts'
import {
  accessAcl,
  accessPath,
  type AccessRules,
  formatAccess,
  noRules,
  parseAccess,
} from '../../src/access/access-rules.ts'
import { forgottenPath } from '../../src/access/forgotten-paths.ts'
import { Right } from '../../src/access/grant-tree.ts'
import { Refusals } from '../../src/access/refusals.ts'
import type { AuditEvent } from '../../src/audit/audit-event.ts'
import { operationOf } from '../../src/front/operations.ts'
import { FullDiskAuthority } from '../../src/roles/full-disk-authority.ts'
import {
  authenticate,
  create,
  exists,
  remove,
  setAcl,
  setData,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import { grant, password, user } from './rules-fixture.ts'

const { Ok, NoAuth, NoNode, AuthFailed } = ErrorCode
const empty = { data: null }
const seeded = { seed: 53, numRuns: 200 }

function scene(first: Partial<AccessRules>) {
  const audited: AuditEvent[] = []
  const world = new TestReplica({
    superDigest: digestId('root:secret'),
    audit: (it) => audited.push(...it),
  })
  const connect = (address?: string) => {
    const client = world.client(address)
    client.connect()
    return client
  }
  const login = (text: string) => {
    const client = connect()
    assert.equal(authenticate(client, text), Ok)
    return client
  }
  const root = login('root:secret')
  create(root, '/zookeeper/cluster')
  create(root, accessPath, { ...empty, acl: accessAcl })
  let rules = noRules
  const change = (more: Partial<AccessRules>) =>
    setData(root, accessPath, formatAccess((rules = { ...rules, ...more })))
  change(first)
  return { world, root, connect, login, change, audited }
}

const orders: Partial<AccessRules> = {
  mode: 'enforce',
  users: [user('orders')],
  grants: [grant('user:orders', '/apps/orders')],
}
const get = (client: TestClient, path: string) =>
  client.ask(OpCode.getData, pathWatchRequest, { path, watch: false }).err

test('an application may find and create the parents of its root, and do nothing else to them', () => {
  const { login, audited } = scene(orders)
  const client = login('orders:first')
  assert.deepEqual([exists(client, '/').err, exists(client, '/apps').err], [Ok, NoNode])
  assert.equal(create(client, '/apps').err, NoAuth)
  assert.partialDeepStrictEqual(audited.at(-1), {
    operation: 'create',
    znode: '/apps',
    result: 'failure',
  })
  assert.equal(create(client, '/apps', { ...empty, flags: CreateMode.ephemeral }).err, NoAuth)
  assert.equal(create(client, '/apps', empty).err, Ok)
  assert.deepEqual([get(client, '/apps'), remove(client, '/apps').err], [NoAuth, NoAuth])
  assert.equal(create(client, '/apps/orders').err, Ok)
  const sequential = { ...empty, flags: CreateMode.persistentSequential }
  assert.equal(create(client, '/apps/orders/', sequential).err, Ok)
  assert.equal(create(client, '/apps/orders/a').err, Ok)
  assert.equal(create(client, '/apps/orders', sequential).err, NoAuth)
  assert.equal(create(client, '/apps/orders2', empty).err, NoAuth)
  assert.equal(get(client, '/zookeeper/config'), Ok)
  assert.equal(
    client.ask(OpCode.getData, pathRecord, { path: '/apps' }).err,
    ErrorCode.MarshallingError,
  )
})

test('a request also needs the ACL, and a grant on the root does not reach quotas', () => {
  const { root, connect } = scene({ mode: 'enforce', grants: [grant('ip:10.1.0.0/16', '/')] })
  const client = connect('10.1.2.3')
  create(root, '/zookeeper/quota/a')
  create(root, '/private', { acl: accessAcl })
  assert.deepEqual([create(client, '/a').err, get(client, '/zookeeper/quota/a')], [Ok, Ok])
  assert.deepEqual(
    [get(client, '/private'), remove(client, '/zookeeper/quota/a').err],
    [NoAuth, NoAuth],
  )
  assert.equal(get(connect('10.2.2.3'), '/a'), NoAuth)
})

test('a user is added, and then enforced, without disconnecting the clients that have its password', () => {
  const { login, change } = scene({ mode: 'report' })
  const right = login('orders:first')
  const wrong = login('orders:other')
  assert.equal(create(right, '/apps').err, Ok)
  change({
    mode: 'enforce',
    users: [user('orders', { roles: ['apps'] })],
    grants: [grant('role:apps', '/apps')],
  })
  assert.deepEqual([get(right, '/apps'), wrong.isClosed], [Ok, true])
})

test('a login that precedes its user is judged by its password before the connection is reviewed', () => {
  const policy = new AccessPolicy({ ...noRules, ...orders }, 1)
  const path = utf8Encode('/apps/orders')
  const verdicts = ['orders:first', 'orders:other', 'stranger:first'].map((text) => {
    const principal = new Principal(policy, [{ scheme: 'digest', id: digestId(text) }], 0)
    return principal.isRevoked ? 'revoked' : principal.has(Right.write, path, 0, path.length)
  })
  assert.deepEqual(verdicts, [true, 'revoked', false])
})

const only = (text: string) => ({
  acl: [{ perms: Perms.all, id: { scheme: 'digest', id: digestId(text) } }],
})

test('a rotation keeps the ACLs of both passwords, and ends the connections of the old one in time', () => {
  const { world, connect, login, change } = scene({ users: [user('orders')] })
  const old = login('orders:first')
  create(old, '/old', only('orders:first'))
  const passwords = [
    password('orders', 'second'),
    password('orders', 'first', world.wallMs + 1_500),
  ]
  change({ users: [user('orders', { passwords })] })
  const renewed = login('orders:second')
  create(renewed, '/new', only('orders:second'))
  world.advance(1_000)
  assert.equal(get(old, '/new'), Ok)
  world.advance(1_000)
  assert.deepEqual([old.isClosed, get(renewed, '/old')], [true, Ok])
  assert.equal(authenticate(connect(), 'orders:first'), AuthFailed)
})

test('a revocation closes all connections in any mode, but not those of a superuser', () => {
  const { root, connect, login, change } = scene({ users: [user('orders')] })
  const clients = Array.from({ length: 1_100 }, () => login('orders:first'))
  change({ users: [], revocations: ['user:orders', 'user:root'] })
  assert.ok(clients.every((it) => it.isClosed))
  assert.equal(authenticate(connect(), 'orders:first'), AuthFailed)
  assert.deepEqual([get(root, '/'), get(login('root:secret'), '/')], [Ok, Ok])
})

test('after ten different wrong passwords, the logins of one address wait', () => {
  const { world, connect, login } = scene(orders)
  for (let i = 0; i < 30; i++) assert.equal(authenticate(connect(), 'orders:stale'), AuthFailed)
  for (let i = 0; i < 9; i++) assert.equal(authenticate(connect(), `orders:${i}`), AuthFailed)
  const waiting = connect()
  assert.throws(() => authenticate(waiting, 'orders:first'), TypeError)
  assert.equal(world.reports.at(-1)!.code, 'LOGINS_LIMITED')
  assert.equal(authenticate(connect('10.0.0.1'), 'orders:first'), Ok)
  world.advance(1_000)
  assert.equal(waiting.takeReplies()[0].err, Ok)
  login('orders:first')
})

test('unreadable rules admit only superusers, until one deletes them', () => {
  const { world, root, connect } = scene({})
  setData(root, accessPath, '{"version":2}')
  assert.equal(world.reports.at(-1)!.code, 'ACCESS_UNREADABLE')
  assert.deepEqual([get(connect(), '/'), get(root, '/')], [NoAuth, Ok])
  remove(root, accessPath)
  assert.equal(get(connect(), '/'), Ok)
})

test('version 1 of the rules opens', () => {
  const { root, login } = scene({})
  setData(
    root,
    accessPath,
    readFileSync(new URL('../fixtures/access-1.json', import.meta.url), 'utf8'),
  )
  const client = login('orders:first')
  assert.deepEqual([create(client, '/orders').err, create(client, '/other').err], [Ok, NoAuth])
})

test('damaged rules are refused with a code, and without their secrets', () => {
  const text = formatAccess({ ...noRules, ...orders })
  const { saslKey, digest } = password('orders', 'first')
  const edit = fc.tuple(
    fc.nat(text.length),
    fc.nat(8),
    fc.oneof(fc.string(), fc.json({ maxDepth: 1 })),
  )
  const property = fc.property(edit, ([at, count, inserted]) => {
    let rules
    try {
      rules = parseAccess(text.slice(0, at) + inserted + text.slice(at + count))
    } catch (error) {
      assert.partialDeepStrictEqual({ ...(error as object) }, { code: 'ACCESS_UNREADABLE' })
      assert.ok(![saslKey, digest].some((it) => String(error).includes(it)))
      return
    }
    assert.deepEqual(parseAccess(formatAccess(rules)), rules)
  })
  fc.assert(property, seeded)
})

const within = (path: string, top: string) => top === '/' || `${path}/`.startsWith(`${top}/`)

test('the index of grants agrees with a search of their list', () => {
  // The last two names have the same hash.
  const paths = fc
    .array(fc.constantFrom('a', 'ab', 'Aa', 'BB'), { maxLength: 3 })
    .map((it) => `/${it.join('/')}`)
  const grantLists = fc.array(
    fc.record({
      subject: fc.constantFrom('everyone', 'user:other'),
      path: paths,
      allow: fc.constantFrom('read', 'write'),
    }),
  )
  const requests = fc.array(fc.tuple(fc.constantFrom(...Object.values(Right)), paths), {
    minLength: 20,
  })
  const property = fc.property(grantLists, requests, (grants, asked) => {
    const principal = new Principal(new AccessPolicy({ ...noRules, grants }, 1), [], 0)
    for (const [right, path] of asked) {
      const expected = [...grants, grant('everyone', '/zookeeper/config', 'read')]
        .filter(
          (it) =>
            it.subject === 'everyone' &&
            (it.allow === 'write' || right === Right.read || right === Right.probe),
        )
        .some((it) => within(path, it.path) || (right < Right.read && within(it.path, path)))
      assert.equal(principal.has(right, utf8Encode(`x${path}/a`), 1, 1 + path.length), expected)
      const isWrite = right === Right.write || right === Right.parent
      assert.ok(
        !principal.hasParentOf(isWrite, utf8Encode(`x${path}/a`), 1, 1 + path.length) || expected,
      )
    }
  })
  fc.assert(property, seeded)
})

test('the report stays small, counts every refusal, and forgets what has been granted', () => {
  const policy = new AccessPolicy(noRules, 1)
  const principal = new Principal(policy, [ipIdentity('10.0.0.1')], 0)
  const refusals = new Refusals()
  for (let i = 0; i < 1_000; i++) {
    const bytes = utf8Encode(`/apps/a/job-${i}/state`)
    refusals.add(principal, Right.parent, { bytes, start: 0, end: bytes.length }, i)
  }
  assert.deepEqual(refusals.report(policy, 0).refusals, [
    { subject: 'ip:10.0.0.1', path: '/apps/a', need: 'write', count: 1_000, lastAtMs: 999 },
  ])
  const granted = new AccessPolicy({ ...noRules, grants: [grant('ip:10.0.0.0/8', '/apps')] }, 2)
  assert.deepEqual(refusals.report(granted, 0), { refusals: [], omittedCount: 0 })
})

const ancestorAcl = (levels: number) => [
  { perms: 0, id: { scheme: 'ancestor', id: `${levels}:1` } },
]
const deletes = (...paths: string[]) =>
  paths.map((path) => ({ type: OpCode.delete, path, version: -1 }))
const noChange = { joiningServers: null, leavingServers: null, newMembers: null, curConfigId: -1 }
// prettier-ignore
const requests: [string, (client: TestClient) => { err: number }, ...missing: string[]][] = [
  ['a sync of any path', (it) => it.ask(OpCode.sync, pathRecord, { path: '/other' })],
  ['a list of ephemerals', (it) => it.ask(OpCode.getEphemerals, pathRecord, { path: '/' })],
  ['a reconfiguration', (it) => it.ask(OpCode.reconfig, reconfigRequest, noChange), 'write /zookeeper/config'],
  ['a multi', (it) => it.ask(OpCode.multi, multiRequest, deletes('/x', '/y', '/apps/orders/a')), 'write /x', 'write /y'],
  ['an empty container above the grant', (it) => create(it, '/apps', { data: new Uint8Array(0), flags: CreateMode.container })],
  ['an empty value above the grant', (it) => setData(it, '/apps', ''), 'write /apps'],
  ['a sequential child of the root', (it) => create(it, '/s', { flags: CreateMode.persistentSequential }), 'write /'],
  ['a sequential sibling of the grant', (it) => create(it, '/apps/orders', { flags: CreateMode.persistentSequential }), 'write /apps'],
  ['a copy of a readable ACL', (it) => create(it, '/apps/orders/a', { acl: ancestorAcl(1) })],
  ['a create with another ACL’s copy', (it) => create(it, '/apps/orders/a', { acl: ancestorAcl(2) }), 'read /apps'],
  ['a setACL with another ACL’s copy', (it) => setAcl(it, '/apps/orders/a', ancestorAcl(2)), 'read /apps'],
  ['an invalid request for a copy', (it) => create(it, '/apps/orders/a', { acl: ancestorAcl(9) })],
]
for (const [name, send, ...missing] of requests)
  test(`${name} ${missing.length > 0 ? 'is reported, and refused if grants are enforced' : 'is granted'}`, () => {
    const { world, login, change } = scene(orders)
    const client = login('orders:first')
    for (const [mode, count] of [
      ['enforce', 1],
      ['off', 0],
      ['report', 2],
    ] as const) {
      change({ mode })
      assert.equal(send(client).err === NoAuth, mode === 'enforce' && missing.length > 0)
      const { refusals } = world.replica.inspection.admission.refusals()
      change({})
      assert.deepEqual(world.replica.inspection.admission.refusals().refusals, refusals)
      assert.deepEqual(
        refusals.map(({ need, path }) => `${need} ${path}`),
        missing.slice(0, count),
      )
    }
  })

function frameOf(client: TestClient, type: number, path: string) {
  const bytes = client.frame(type, pathWatchRequest, { path, watch: false })
  return { bytes, start: 4, end: bytes.length }
}

function verdictOf(client: TestClient, type: number, path: string, missingBytes = 0): number {
  const { gate, admitted } = client.connection
  const { bytes, start, end } = frameOf(client, type, path)
  return gate.judge(admitted, operationOf(type), bytes, start, end - missingBytes)
}

test('a request is judged by its own bytes, and by the layout of its type', () => {
  const client = scene(orders).login('orders:first')
  const { gate, admitted } = client.connection
  assert.equal(verdictOf(client, OpCode.getData, '/apps/orders/a/b', 2), ErrorCode.MarshallingError)
  assert.equal(verdictOf(client, OpCode.reconfig, '/apps/orders/a'), NoAuth)
  const asked = [
    [OpCode.sync, '/x'],
    [OpCode.sync, '/apps'],
    [OpCode.exists, '/x'],
    [OpCode.ping, '/x'],
  ] as const
  assert.deepEqual(
    asked.map(([type, path]) => gate.isForeign(admitted, frameOf(client, type, path))),
    [true, false, false, false],
  )
})

test('an ended login is refused in any mode, and is closed when a gateway hands it over', () => {
  for (const rules of ['off', 'report', ''] as const) {
    const { world, root, connect } = scene({})
    setData(
      root,
      accessPath,
      rules && formatAccess({ ...noRules, mode: rules, revocations: ['sasl:a'] }),
    )
    const client = connect()
    client.connection.addIdentity({ scheme: rules ? 'sasl' : 'user', id: 'a' })
    assert.equal(get(client, '/'), rules ? NoAuth : Ok)
    world.replica['terms'].service!.logins.adopted(client.connection)
    world.endTurn()
    assert.ok(client.isClosed)
  }
})

test('a password ends on time in a new service, and without an administrator', () => {
  const { world: before, change } = scene({})
  change({ users: [user('a', { passwords: [password('a', 'first', before.wallMs + 1_000)] })] })
  const world = new TestReplica({}, before.tree)
  world.replica['terms'].serve((parts) => new FullDiskAuthority(parts))
  const client = world.connectedClient()
  authenticate(client, 'a:first')
  world.advance(1_000)
  assert.ok(client.isClosed)
})

test('no grant allows the deletion of the whole tree', () => {
  const { world, root } = scene({ mode: 'enforce', grants: [grant('everyone', '/')] })
  assert.equal(verdictOf(root, OpCode.deleteSubtree, '/'), Ok)
  const client = world.client()
  client.connect({ capabilities: Capability.subtreeDeletes })
  const isRefused = (path: string) =>
    client.ask(OpCode.deleteSubtree, pathRecord, { path }).err === NoAuth
  assert.deepEqual(['/', '/a'].map(isRefused), [true, false])
  assert.equal(
    create(client, 'relative', { flags: CreateMode.persistentSequential }).err,
    ErrorCode.BadArguments,
  )
  assert.equal(create(client, 'relative').err, ErrorCode.BadArguments)
})

for (const mode of ['off', 'report', 'enforce'] as const)
  test(`in the mode ${mode}, events and results without a grant follow the mode`, () => {
    const { world, root, login, change } = scene({ ...orders, mode: 'off' })
    const client = login('orders:first')
    for (const it of [client, root]) exists(it, '/other', true)
    change({ mode })
    assert.equal(client.connection.isGranted('/other/child'), mode !== 'enforce')
    const { body } = create(login('root:secret'), '/other')
    const { admission, access } = world.replica.inspection
    const { gate, admitted } = client.connection
    assert.deepEqual(
      [takeEvents(root).length, takeEvents(client).length],
      [1, Number(mode !== 'enforce')],
    )
    assert.equal(admission.refusals().refusals.length, mode === 'off' ? 0 : 2)
    assert.equal(gate.maySeeOutcome(admitted, body), mode !== 'enforce')
    assert.equal(access.recordingSinceMs, mode === 'off' ? undefined : world.wallMs)
  })

test('a revoked user’s session is listed while it lives, wherever it has logged in', () => {
  const { world, connect, login, change } = scene({ users: [user('orders'), user('other')] })
  const left = login('orders:first')
  const refused = connect()
  authenticate(connect(), 'other:wrong')
  change({ revocations: ['user:orders'] })
  authenticate(refused, 'orders:first')
  const { access } = world.replica.inspection
  world.advance(1_000)
  assert.deepEqual(
    [...access.revokedSessions],
    [left, refused].map((it) => [it.connection.sessionId, ['user:orders']]),
  )
  world.advance(20_000)
  world.advance(0)
  assert.equal(access.revokedSessions.size, 0)
})

test('a revoked certificate gets no session, and the deletion of the rules ends all logins', () => {
  const { world, root, login } = scene({ ...orders, revocations: ['x509:CN=a'] })
  const client = login('orders:first')
  const certified = Object.assign(world.client(), { certificateName: 'CN=a' })
  certified.sendConnect()
  assert.deepEqual([certified.isClosed, world.tree.timeoutMsBySession.size], [true, 2])
  remove(root, accessPath)
  assert.ok(client.isClosed)
})

test('a server follows the list of forgotten paths, and logs each unreadable version once', () => {
  const { world, root } = scene({})
  const { zxid } = create(root, forgottenPath)
  create(root, '/'.padEnd(forgottenPath.length, 'x'))
  assert.partialDeepStrictEqual(
    { ...world.replica.inspection.access },
    { forgotten: 'unreadable', forgottenZxid: zxid },
  )
  assert.deepEqual(
    world.reports.map(({ code }) => code),
    ['ACCESS_CHANGED', 'FORGOTTEN_UNREADABLE'],
  )
})

test('not even a superuser reads the value of the rules, unlike that of a similar path', () => {
  const { root } = scene({})
  const similar = '/'.padEnd(accessPath.length, 'x')
  create(root, similar, { acl: accessAcl })
  assert.deepEqual([get(root, accessPath), get(root, similar)], [NoAuth, Ok])
})
