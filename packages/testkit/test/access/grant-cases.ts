/** What must hold for grants in every mode. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { unless } from '@quorate/client/zookeeper-error'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  addWatchRequest,
  authPacket,
  getEphemeralsRequest,
  pathRecord,
  pathWatchRequest,
  setWatches2Request,
  setWatchesRequest,
} from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, type OpName } from '@quorate/protocol/client/op-code'
import { createdPathsProof, outcomesRequest } from '@quorate/protocol/client/outcome-records'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import {
  accessAcl,
  accessPath,
  type AccessRules,
  formatAccess,
} from '@quorate/replica/access/access-rules'
import { forgottenPath } from '@quorate/replica/access/forgotten-paths'
import { formatLimits, limitsPath } from '@quorate/replica/admission/limits'
import { operationOf } from '@quorate/replica/front/operations'
import { ReadRequest } from '@quorate/replica/requests/read-request'
import { startEnsemble, startServer } from '@quorate/testkit'
import { WriteRequest } from '@quorate/tree/prepare/write-request'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'
import { grant, password, user } from '../../../replica/test/access/rules-fixture.ts'
import { codecsByNeed, linearizable, multiOf, rawRecord, recordOf } from './sample-requests.ts'

const { NoAuth, MarshallingError, Unimplemented, Ok } = ErrorCode
const noAuth = { code: 'NoAuth' }
const mine = '/t/a/mine'
const readable = '/t/a/readable'
const theirs = '/t/a/theirs'
const rules: AccessRules = {
  mode: 'enforce',
  users: [user('app')],
  grants: [grant('user:app', mine), grant('user:app', readable, 'read')],
  revocations: [],
}

export interface Mode {
  readonly consensus?: 'zab' | 'raft' | 'paxos'
  readonly storage?: 'memory' | 'rocksdb'
  readonly isPartitioned?: boolean
  readonly skipsAcl?: boolean
  readonly tls?: boolean
}

async function openScene({ consensus, isPartitioned, skipsAcl, ...options }: Mode) {
  const settings = {
    'DigestAuthenticationProvider.superDigest': digestId('root:secret'),
    'quorate.keeperApi': 'true',
    ...(skipsAcl && { skipACL: 'yes' }),
    ...(isPartitioned && { 'quorate.partitions': '/t/*', 'quorate.partitions.groups': 1 }),
  }
  const servers = await (consensus
    ? startEnsemble(3, { consensus, settings, ...options })
    : startServer({ settings, ...options }))
  const root = await servers.client()
  const tls = options.tls ? await servers.certificate('raw') : undefined
  const port = Number(/:(\d+)/.exec(servers.connectString)![1])
  const capabilities =
    Object.values(Capability).reduce((all: number, it) => all | it, 0) &
    ~(Capability.named | Capability.keeperReplies | Capability.bursts)
  const open = async (login?: string, resumed?: RawSession) => {
    const session = await RawSession.open(port, {
      tls,
      capabilities,
      ...(resumed && { sessionId: resumed.sessionId, password: resumed.password }),
    })
    if (login !== undefined) await logIn(session, login)
    return session
  }
  const change = (more: Partial<AccessRules>) =>
    root.set(accessPath, formatAccess({ ...rules, ...more }))
  return { servers, root, open, change }
}
type Scene = Awaited<ReturnType<typeof openScene>>

async function logIn(session: RawSession, login: string): Promise<void> {
  const packet = { type: 0, scheme: 'digest', auth: utf8Encode(login) }
  assert.equal((await session.call(OpCode.auth, authPacket, packet)).err, Ok)
}

/** The operation alone, and within each request that can hold it, after an operation that is allowed. */
function* formsOf(name: OpName, path: string): Iterable<[OpCode, Uint8Array]> {
  const type = OpCode[name]
  if (name !== 'check') yield [type, recordOf(name, path)]
  if (operationOf(type).isDataRead)
    yield [OpCode.linearizableRead, linearizable(type, recordOf(name, path))]
  if (WriteRequest.isMultiOp(type)) yield [OpCode.multi, multiOf(['check', mine], [name, path])]
  if (!ReadRequest.isKnown(type)) return
  const reads = multiOf(['getData', mine], [name, path])
  yield [OpCode.multiRead, reads]
  yield [OpCode.linearizableRead, linearizable(OpCode.multiRead, reads)]
}

const noWatches = { dataWatches: [], existWatches: [], childWatches: [] }
const eventsOf = ({ notifications }: RawSession) =>
  notifications.map(({ type, path }) => `${type} ${path}`)

const cases: Record<string, (scene: Scene) => Promise<void>> = {
  async 'each operation needs its grant'({ open, root }) {
    await using app = await open('app:first')
    for (const [need, codecs] of Object.entries(codecsByNeed))
      for (const name of Object.keys(codecs) as OpName[])
        for (const top of [mine, readable, theirs])
          for (const [type, record] of formsOf(name, `${top}/node`)) {
            const { err } = await app.call(type, rawRecord, record)
            const isAllowed = top === mine || (top === readable && need === 'read')
            assert.equal(err !== NoAuth, isAllowed, `${name} in ${type} on ${top}: ${err}`)
            assert.ok(
              err !== MarshallingError && err !== Unimplemented,
              `${name} in ${type}: ${err}`,
            )
          }
    assert.equal(await app.reconfigure('server.9=127.0.0.1:1:2'), NoAuth)
    assert.equal((await app.call(OpCode.partitionAdmin, pathRecord, { path: '{}' })).err, NoAuth)
    for (const top of [readable, theirs])
      assert.equal((await root.exists(`${top}/node`))?.version, 0)
  },

  async "a copy of an ancestor's ACL needs a grant on that ancestor"({ servers, root }) {
    await using app = await servers.client()
    await app.addAuth('digest', 'app:first')
    const acl = [...openAcl, { perms: 1, id: { scheme: 'digest', id: digestId('a:b') } }]
    for (const top of ['/t/a', mine]) await root.setAcl(top, acl)
    const [near, far] = ['1:0', '2:0'].map((id) => [{ perms: 0, id: { scheme: 'ancestor', id } }])
    const path = `${mine}/copy`
    await app.create(path, 'value', { acl: near })
    assert.deepEqual((await app.getAcl(path)).acl, acl)
    await assert.rejects(app.create(`${path}2`, 'value', { acl: far }), noAuth)
    await assert.rejects(app.setAcl(path, far), noAuth)
    await assert.rejects(app.transaction().create(`${path}2`, '', { acl: far }).commit(), noAuth)
    await app.delete(path)
    for (const top of ['/t/a', mine]) await root.setAcl(top, openAcl)
  },

  async 'restored watches report only granted nodes, also if the login follows them'({
    open,
    root,
  }) {
    for (const type of [OpCode.setWatches, OpCode.setWatches2]) {
      await using app = await open()
      const watches = {
        dataWatches: [mine, theirs, `${theirs}/gone`],
        existWatches: [theirs],
        childWatches: [theirs, '/t/a'],
      }
      const persistent = { persistentWatches: [theirs], persistentRecursiveWatches: ['/'] }
      assert.equal(
        (await app.call(type, setWatches2Request, { relativeZxid: 0, ...watches, ...persistent }))
          .err,
        Ok,
      )
      assert.equal(app.notifications.length, 0)
      await logIn(app, 'app:first')
      for (const path of [theirs, readable]) await root.set(path, 'changed')
      await app.sync(mine)
      assert.deepEqual(
        app.notifications.map(({ path }) => path),
        type === OpCode.setWatches ? [mine] : [mine, readable],
      )
    }
  },

  async 'a lost grant silences watches, and hides ephemerals and outcomes'({ open, root, change }) {
    await using app = await open('app:first')
    const { zxid: after } = await app.sync('/')
    const xid = app.sendCreate(`${mine}/lock`, '', CreateMode.ephemeral)
    await app.reply()
    await app.call(OpCode.addWatch, addWatchRequest, { path: mine, mode: 1 })
    const query = { questions: [{ xid, after }], proofs: [createdPathsProof([`${mine}/lock`])] }
    const shown = async () =>
      [
        await app.call(OpCode.getEphemerals, getEphemeralsRequest, { prefixPath: '/' }),
        await app.call(OpCode.outcomes, outcomesRequest, query),
      ].map(({ body }) => Buffer.from(body).includes('lock'))
    assert.deepEqual(await shown(), [true, true])
    await change({ grants: [] })
    await app.sync('/')
    await root.set(mine, 'later')
    await app.sync(mine)
    assert.deepEqual([await shown(), app.notifications], [[false, false], []])
  },

  async 'watches of every kind get their events when access returns'({ open, root, change }) {
    const byRole = {
      users: [user('app', { roles: ['staff'] })],
      grants: [grant('role:staff', mine)],
    }
    for (const regained of [{}, { mode: 'off', grants: [] }, byRole] as const) {
      await using app = await open('app:first')
      const child = `${mine}/new`
      await app.call(OpCode.getChildren, pathWatchRequest, { path: mine, watch: true })
      await app.call(OpCode.addWatch, addWatchRequest, { path: child, mode: 1 })
      await app.call(OpCode.addWatch, addWatchRequest, { path: mine, mode: 0 })
      await change({ grants: [] })
      await app.sync('/')
      await root.create(child, '')
      await root.set(mine, 'missed')
      await app.sync(mine)
      await change({ grants: [grant('user:app', readable)] })
      await app.sync('/')
      assert.deepEqual(eventsOf(app), [])
      await change(regained)
      await app.sync('/')
      assert.deepEqual(eventsOf(app), [`1 ${child}`, `4 ${mine}`, `3 ${mine}`])
      await root.delete(child)
    }
  },

  async 'an owed event outlasts connections'({ open, root, change }) {
    await using first = await open('app:first')
    await first.call(OpCode.getData, pathWatchRequest, { path: mine, watch: true })
    await change({ grants: [] })
    await first.sync('/')
    await root.set(mine, 'missed')
    let relativeZxid = (await first.sync(mine)).zxid
    const resume = async () => {
      const next = await open('app:first', first)
      await next.call(OpCode.setWatches, setWatchesRequest, {
        ...noWatches,
        relativeZxid,
        dataWatches: [mine],
      })
      relativeZxid = (await next.sync(mine)).zxid
      return next
    }
    await using second = await resume()
    await change({})
    assert.ok(await second.client.awaitClose())
    await using third = await resume()
    assert.deepEqual([first, second, third].map(eventsOf), [[], [], [`3 ${mine}`]])
  },

  async 'a client without a grant uses nothing of the limits of a subtree'({ open, root }) {
    const limit = { kind: 'path', subject: mine, isReportOnly: false } as const
    await root.create(
      limitsPath,
      formatLimits([{ ...limit, sessions: 1, watches: 1, bytesPerSecond: 1_000 }]),
    )
    await using other = await open()
    // The rate would pay for this path in ten minutes.
    const path = `${mine}/${'x'.repeat(600_000)}`
    for (const name of ['getData', 'setData'] as const)
      for (const [type, record] of formsOf(name, path))
        assert.equal((await other.call(type, rawRecord, record)).err, NoAuth)
    await other.sync(path)
    await other.call(OpCode.setWatches, setWatchesRequest, {
      ...noWatches,
      relativeZxid: 0,
      existWatches: [path],
    })
    await using app = await open('app:first')
    await using surplus = await open('app:first')
    const read = async (it: RawSession) =>
      (await it.call(OpCode.getData, pathWatchRequest, { path: mine, watch: true })).err
    assert.deepEqual([await read(app), await read(surplus)], [Ok, ErrorCode.QuotaExceeded])
    await root.delete(limitsPath)
  },

  async 'two Hadoop clusters can be formatted with their parent as the chroot'({
    servers,
    root,
    change,
  }) {
    const names = ['east', 'west']
    await root.create('/hadoop-ha', '')
    await change({
      users: names.map((it) => user(it)),
      grants: names.map((it) => grant(`user:${it}`, `/hadoop-ha/${it}`)),
    })
    for (const name of names) {
      await using zk = await servers.client()
      await zk.addAuth('digest', `${name}:first`)
      // These are the requests of ActiveStandbyElector.ensureParentZNode for each level below the chroot.
      const ensure = async (path: string, acl: readonly Acl[]) => {
        await zk.create(path, '', { acl }).catch(async (error: { code: string }) => {
          assert.equal(error.code, 'NodeExists')
          if (!isDeepStrictEqual((await zk.getAcl(path)).acl, acl)) await zk.setAcl(path, acl)
        })
      }
      const own = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId(`${name}:first`) } }]
      for (const acl of [openAcl, own]) await ensure(`/hadoop-ha/${name}`, acl)
      await assert.rejects(ensure('/hadoop-ha', own), noAuth)
    }
    assert.deepEqual((await root.getAcl('/hadoop-ha')).acl, openAcl)
  },

  async 'a lost grant ends a waiting stream'({ servers, root, change }) {
    await using app = await servers.client({ sasl: { username: 'app', password: 'first' } })
    const stream = app.changes(mine)[Symbol.asyncIterator]()
    await app.set(mine, 'seen')
    assert.equal((await stream.next()).value?.path, mine)
    const refused = assert.rejects(stream.next(), noAuth)
    await app.sync(mine)
    await change({ grants: [] })
    await app.sync('/')
    await root.set(mine, 'unseen')
    await refused
  },

  async 'not even a superuser reads the verifiers'({ open, root, change }) {
    const { saslKey } = password('app', 'first')
    const stream = root.changes('/zookeeper', { recursive: true })
    await root.setAcl(accessPath, openAcl)
    await change({})
    await root.create('/zookeeper/cluster/end', '')
    for await (const { path, value } of stream) {
      assert.ok(!Buffer.from(value ?? '').includes(saslKey))
      if (path.endsWith('end')) break
    }
    await using raw = await open('root:secret')
    for (const name of Object.keys(codecsByNeed.read) as OpName[])
      for (const path of [accessPath, '/zookeeper/cluster'])
        for (const [type, record] of formsOf(name, path))
          assert.ok(
            !Buffer.from((await raw.call(type, rawRecord, record)).body).includes(saslKey),
            name,
          )
  },

  async 'no listing names a system node that the client cannot read'({
    servers,
    open,
    root,
    change,
  }) {
    const cluster = '/zookeeper/cluster'
    await change({ grants: [grant('user:app', '/', 'read')] })
    await using zk = await servers.client()
    await zk.addAuth('digest', 'app:first')
    using live = zk.changes(cluster, { recursive: true })
    await live.opened()
    for (const path of [forgottenPath, `${cluster}/private`])
      await root.createIfAbsent(path, '', { acl: accessAcl })
    await root.setAcl(accessPath, accessAcl)
    const last = await root.create(`${cluster}/last`, '')
    await zk.sync(cluster)
    const names = await zk.children(cluster)
    // With skipACL, the list of forgotten paths is readable.
    const isReadable = (await unless(zk.get(forgottenPath), 'NoAuth')) !== undefined
    assert.deepEqual([names.includes('forgotten'), names.includes('last')], [isReadable, true])
    for (const client of [zk, root])
      for (const path of await client.subtree('/zookeeper'))
        await Promise.all([client.get(path), client.getAcl(path), client.children(path)])

    const paged: string[] = []
    let after: string | undefined
    do {
      const page = await zk.childrenPage(cluster, { after, limit: 1 })
      paged.push(...page.children)
      after = page.next
    } while (after !== undefined)
    assert.deepEqual(paged, names.toSorted())

    using listing = zk.changes(cluster, { recursive: true, initial: true })
    for (const stream of [live, listing])
      for await (const { path, error } of stream) {
        assert.ok(error === undefined || (stream === live && path === accessPath), path)
        if (path === last) break
      }

    await using raw = await open('app:first')
    for (const name of Object.keys(codecsByNeed.read) as OpName[])
      for (const [type, record] of formsOf(name, cluster)) {
        const { err, body } = await raw.call(type, rawRecord, record)
        assert.notEqual(err, NoAuth, name)
        assert.ok(isReadable || !Buffer.from(body).includes('forgotten'), name)
      }
  },

  async 'a revocation closes the connection, and the password stops working'({
    servers,
    open,
    change,
  }) {
    await using app = await open('app:first')
    await change({ revocations: ['user:app'] })
    assert.ok(await app.client.awaitClose())
    await assert.rejects(open('app:first'), { actual: ErrorCode.AuthFailed })
    await assert.rejects(servers.client({ sasl: { username: 'app', password: 'first' } }), {
      code: 'AuthFailed',
    })
  },
}

async function checkCertificate({ open, change }: Scene): Promise<void> {
  await change({ grants: [grant('x509:CN=raw', theirs)] })
  await using app = await open()
  assert.equal((await app.create(`${theirs}/new`)).err, Ok)
  await change({ revocations: ['x509:CN=raw'] })
  assert.ok(await app.client.awaitClose())
  await assert.rejects(open(), /closed at connect/)
}

export async function checkGrants(t: TestContext, mode: Mode): Promise<void> {
  const scene = await openScene(mode)
  await using _ = scene.servers
  const { root, change } = scene
  await root.addAuth('digest', 'root:secret')
  await root.create('/zookeeper/cluster', '')
  await root.create(accessPath, formatAccess(rules), { acl: accessAcl })
  for (const top of [mine, readable, theirs])
    await root.create(`${top}/node`, '', { createParents: true })
  if (mode.isPartitioned)
    await until(async () =>
      (await root.partitionAdmin('{"type":"unit","unit":"/t/a"}')).includes(
        '"group":1,"move":null',
      ),
    )
  for (const [name, check] of Object.entries(cases)) {
    await change({})
    await t.test(name, () => check(scene))
  }
  if (mode.tls) await t.test('a certificate is granted and revoked', () => checkCertificate(scene))
}
