import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { askWord } from '../../src/four-letter-words/probe-member.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { bare, loopback, usage as only } from '../../../security/test/tls/bare-certificates.ts'
import { JoinedServers, type Keys, membersOf } from './joined-servers.ts'
import { until } from '../../../../harness/wait.ts'

const bootstrap = { 'quorate.bootstrap': true }
const autopilot = { 'quorate.autopilot': true, 'quorate.autopilot.stableAfterMs': 0 }

async function withClient<T>(address: string, use: (client: ZooKeeper) => Promise<T>): Promise<T> {
  await using client = new ZooKeeper(address, { deadlineMs: 60_000 })
  return await use(client)
}

describe('joining and leaving', { concurrency: true, timeout: 120_000 }, () => {
  for (const engine of consensusNames) {
    test(`${engine}: three servers with one configuration form a cluster that survives a lost disk and a restart`, async (t) => {
      const servers = await JoinedServers.create(t, {
        ...autopilot,
        'quorate.consensus': engine,
        'quorate.history.allowAnonymous': true,
      })
      const slots = [0, 1, 2]
      const keys = { ...bootstrap, 'quorate.join': slots.map((i) => servers.address(i)).join(',') }
      const startAll = () => Promise.all(slots.map((slot) => servers.start(slot, keys)))
      let running = await startAll()
      await until(() => running.every((server) => membersOf(server) === '1v 2v 3v'))
      const founders = slots.filter((slot) =>
        servers.logs[slot].lines.some(({ code }) => code === 'JOIN_BOOTSTRAPPED'),
      )
      assert.equal(founders.length, 1)
      const founder = founders[0]
      await withClient(servers.address(founder), (client) => client.create('/kept', 'yes'))

      await running[founder].halt()
      rmSync(servers.dataDir(founder), { recursive: true })
      running[founder] = await servers.start(founder, keys)
      await until(() => running.every((server) => membersOf(server) === '2v 3v 4v'))
      await withClient(servers.address(founder), (zk) =>
        until(async () => (await zk.history('/kept')).entries[0]?.type === 'created'),
      )

      // A voter that keeps its identity but loses its data must not vote under its old ID either.
      await running[founder].halt()
      rmSync(join(servers.dataDir(founder), 'version-2'), { recursive: true })
      await assert.rejects(servers.start(founder, keys), { code: 'JOIN_DATA_LOST' })
      running[founder] = await servers.start(founder, { ...keys, 'quorate.rejoin': true })
      await until(() => running.every((server) => membersOf(server) === '2v 3v 5v'))

      await Promise.all(running.map((server) => server.stop()))
      running = await startAll()
      assert.equal(await withClient(servers.address(founder), (zk) => zk.get('/kept')), 'yes')

      const leader = running.findIndex(({ mode }) => mode === 'leader')
      assert.equal((await servers.leave(leader)).type, 'removed')
      await running[leader].removed
      await assert.rejects(servers.start(leader, keys), { code: 'JOIN_RETIRED' })
    })

    test(`${engine}: a member finds the cluster after the only voter that it knew has left`, async (t) => {
      const servers = await JoinedServers.create(t, { ...autopilot, 'quorate.consensus': engine })
      const through = (slot: number) => ({ 'quorate.join': servers.address(slot) })
      const founder = await servers.start(0, bootstrap)
      const absent = await servers.start(1, through(0))
      assert.equal(membersOf(absent), '1v 2o')
      await absent.stop()

      const successor = await servers.start(2, through(0))
      const health = () =>
        founder.parts!.views.autopilot.autopilot!.status().members.map((m) => m.isHealthy)
      await until(() => health().join() === 'true,false,true')
      assert.equal((await servers.leave(0)).type, 'removed')
      await founder.removed
      await until(() => membersOf(successor) === '2o 3v')

      assert.equal(membersOf(await servers.start(1, through(2))), '2o 3v')
    })

    test(`${engine}: a server joins and leaves an ensemble that has server lines`, async (t) => {
      const servers = await JoinedServers.create(t, { 'quorate.consensus': engine })
      const lines = {
        'server.1': `${servers.peerAddress(0)};${servers.address(0)}`,
        'server.7': `${servers.peerAddress(1)};${servers.address(1)}`,
      }
      const voters = await Promise.all(
        [1, 7].map((id, slot) => {
          mkdirSync(servers.dataDir(slot))
          writeFileSync(join(servers.dataDir(slot), 'myid'), `${id}`)
          return servers.start(slot, lines)
        }),
      )
      const follower = voters.findIndex(({ mode }) => mode === 'follower')
      const joiner = await servers.start(2, { 'quorate.join': servers.address(follower) })
      assert.deepEqual([joiner.mode, membersOf(joiner)], ['observer', '1v 2o 7v'])
      await assert.rejects(servers.leave(0), { code: 'LEAVE_UNSAFE' })
      assert.equal((await servers.leave(2, { dryRun: true })).type, 'planned')
      assert.equal(joiner.parts!.core.shedding.isDraining, false)
      await servers.leave(2)
      await joiner.removed
      await until(() => voters.every((server) => membersOf(server) === '1v 7v'))
    })
  }

  test('a server that cannot be a member is refused, and the cluster stays as it was', async (t) => {
    const servers = await JoinedServers.create(t)
    const founder = await servers.start(0, bootstrap)
    const keys = { 'quorate.join': servers.address(0) }
    const refuse = (changes: Keys, code: string, message: RegExp) =>
      assert.rejects(servers.start(1, { ...keys, ...changes }), { code, message })
    const secretFile = (text: string) => ({ 'quorate.joinSecretFile': servers.file('other', text) })

    await refuse(secretFile('another secret of some length'), 'JOIN_UNAUTHORIZED', /joinSecretFile/)
    await servers.logs[0].until('JOIN_CALLER_REFUSED')
    assert.equal(founder.parts!.core.inspection.access.failedLoginCount, 1)
    assert.equal(existsSync(join(servers.dataDir(1), 'identity.json')), false)
    const pasted = secretFile('the secret of the test cluster\u00a0\n')
    await refuse(pasted, 'JOIN_UNAUTHORIZED', /secret in \S+other contains a no-break space/)
    await refuse(secretFile('short'), 'SECURITY_UNUSABLE', /shorter than 16 bytes/)
    const decorated = secretFile('\uFEFFthe secret of the test cluster \r\n')
    await refuse({ ...decorated, 'quorate.consensus': 'raft' }, 'JOIN_REFUSED', /consensus=zab/)
    const taken = { 'quorate.advertise': servers.peerAddress(0) }
    await refuse({ ...taken, electionPortBindRetry: 0 }, 'JOIN_REFUSED', /is running/)
    // The address of this failed start is not stored: the next one has another.
    const founding = { ...taken, ...bootstrap, 'quorate.join': undefined, electionPortBindRetry: 1 }
    await refuse(founding, 'PEER_PORT_UNAVAILABLE', /--advertise/)

    await (await servers.start(1, bootstrap)).stop()
    await refuse({ 'quorate.rejoin': true }, 'JOIN_CLUSTER_MISMATCH', /belongs to ensemble/)
    const moved = { 'quorate.join': undefined, 'quorate.advertise': servers.peerAddress(2) }
    await refuse(moved, 'JOIN_ADDRESS_CHANGED', /quorate leave/)
    const identity = join(servers.dataDir(1), 'identity.json')
    writeFileSync(identity, '{')
    await refuse({}, 'JOIN_IDENTITY_BAD', /damaged/)
    rmSync(identity)
    await refuse({}, 'JOIN_FOREIGN_DATA', /version-2/)

    await assert.rejects(servers.leave(0), { code: 'LEAVE_UNSAFE' })
    assert.equal(membersOf(founder), '1v')
  })

  test('a join that was interrupted keeps its ID, and a member that was removed while down gets a new one', async (t) => {
    const servers = await JoinedServers.create(t)
    const founder = await servers.start(0, bootstrap)
    const keys = { 'quorate.join': servers.address(0) }
    const inData = (name: string): string => join(servers.dataDir(1), name)
    await (await servers.start(1, keys)).stop()
    const { uuid } = JSON.parse(readFileSync(inData('identity.json'), 'utf8')) as { uuid: string }
    for (const name of ['version-2', 'myid', 'membership'])
      rmSync(inData(name), { recursive: true })
    writeFileSync(inData('identity.json'), JSON.stringify({ format: 1, state: 'joining', uuid }))
    await (await servers.start(1, keys)).stop()
    assert.equal(membersOf(founder), '1v 2o')

    assert.equal((await servers.leave(1)).type, 'removed')
    assert.equal((await servers.leave(1)).type, 'absent')
    await assert.rejects(servers.start(1, keys), { code: 'JOIN_RETIRED' })
    assert.equal(membersOf(await servers.start(1, { ...keys, 'quorate.rejoin': true })), '1v 3o')
    assert.ok(existsSync(inData('retired/version-2/currentEpoch')))
  })

  test('a secret of several lines is the same with a byte order mark and CRLF', async (t) => {
    const servers = await JoinedServers.create(t)
    const secret = (name: string, text: string) => ({
      'quorate.joinSecretFile': servers.file(name, text),
    })
    await servers.start(0, { ...bootstrap, ...secret('unix', 'the first line\nthe second line\n') })
    const joiner = await servers.start(1, {
      'quorate.join': servers.address(0),
      ...secret('windows', '\uFEFFthe first line\r\nthe second line\r\n'),
    })
    assert.equal(membersOf(joiner), '1v 2o')
  })

  for (const path of ['/zookeeper', '/zookeeper/cluster'])
    test(`a quota that a client sets on ${path} does not block a join`, async (t) => {
      const servers = await JoinedServers.create(t, { enforceQuota: true })
      await servers.start(0, bootstrap)
      await withClient(servers.address(0), async (client) => {
        const quota = `/zookeeper/quota${path}`
        for (const each of new Set(['/zookeeper/quota/zookeeper', quota]))
          await client.create(each, '')
        await client.create(`${quota}/zookeeper_limits`, 'count=-1,bytes=-1=;byteHardLimit=1')
        await client.create(`${quota}/zookeeper_stats`, 'count=0,bytes=0')
      })
      const joiner = await servers.start(1, { 'quorate.join': servers.address(0) })
      assert.equal(membersOf(joiner), '1v 2o')
    })

  test('a peer certificate authenticates, also through a port that accepts only TLS', async (t) => {
    const servers = await JoinedServers.create(t, { 'quorate.joinSecretFile': undefined })
    const [ca, otherCa] = await Promise.all(
      ['ca', 'other'].map((name) => DevelopmentCa.create({ name })),
    )
    const trustStore = servers.file('ca.pem', ca.cert)
    const keyStoreOf = async (name: string, issuer: DevelopmentCa, usage?: readonly ['client']) => {
      const { cert, key } = await issuer.issue({
        name,
        hosts: ['127.0.0.1'],
        ...(usage && { usage }),
      })
      return servers.file(`${name}.pem`, key + cert)
    }
    const trusted = await keyStoreOf('trusted', ca)
    const tls = (slot: number, peerStore: string): Keys => ({
      clientPort: undefined,
      clientPortAddress: undefined,
      secureClientPort: servers.port(slot),
      secureClientPortAddress: '127.0.0.1',
      'ssl.keyStore.location': trusted,
      'ssl.trustStore.location': trustStore,
      sslQuorum: true,
      'ssl.quorum.keyStore.location': peerStore,
      'ssl.quorum.trustStore.location': trustStore,
      ...(slot === 0 ? bootstrap : { 'quorate.join': servers.address(0) }),
    })
    await servers.start(0, tls(0, trusted))
    for (const store of [
      await keyStoreOf('foreign', otherCa),
      await keyStoreOf('app', ca, ['client']),
    ])
      await assert.rejects(servers.start(1, tls(1, store)), { code: 'JOIN_UNAUTHORIZED' })
    const distrust = { 'ssl.quorum.trustStore.location': servers.file('other.pem', otherCa.cert) }
    await assert.rejects(servers.start(1, { ...tls(1, trusted), ...distrust }), {
      code: 'JOIN_UNAUTHORIZED',
    })
    const joiner = await servers.start(1, tls(1, trusted))
    assert.equal(membersOf(joiner), '1v 2o')
    const secretOf = (slot: number) =>
      readFileSync(join(servers.dataDir(slot), 'session-secret.json'), 'utf8')
    assert.equal(secretOf(1), secretOf(0))
    await servers.leave(1)
    await joiner.removed
  })

  test('servers with a key for each role join, and the holder of a client key does not', async (t) => {
    const servers = await JoinedServers.create(t, { 'quorate.joinSecretFile': undefined })
    const old = await bare('CA')
    const renewed = await bare('CA')
    const [client, server] = await Promise.all(
      (['client', 'server'] as const).map(async (role) => {
        const { key, cert } = await bare(role, renewed, { extensions: [loopback, only(role)] })
        return key + cert
      }),
    )
    const keys = (store: string): Keys => ({
      sslQuorum: true,
      'ssl.quorum.keyStore.location': servers.file(`${store.length}.pem`, store),
      'ssl.quorum.trustStore.location': servers.file('ca.pem', old.cert + renewed.cert),
    })
    await servers.start(0, { ...keys(client + server), ...bootstrap })
    const seed = { 'quorate.join': servers.address(0) }
    await assert.rejects(servers.start(1, { ...keys(client), ...seed }), {
      code: 'JOIN_UNAUTHORIZED',
    })
    assert.equal(membersOf(await servers.start(1, { ...keys(client + server), ...seed })), '1v 2o')
  })

  test('a server waits, and says why, if the other one does not accept joins', async (t) => {
    const servers = await JoinedServers.create(t)
    await servers.start(0, { 'quorate.joinSecretFile': undefined })
    servers.start(1, { ...bootstrap, 'quorate.join': servers.address(0) }).catch(() => {})
    assert.match((await servers.logs[1].until('JOIN_WAITING')).message, /does not accept joins/)
    assert.match((await servers.logs[0].until('JOIN_CALLER_REFUSED')).message, /joinSecretFile/)
    assert.equal(existsSync(join(servers.dataDir(1), 'myid')), false)
    const [host, port] = servers.address(1).split(':')
    const { text } = await askWord({ host, port: Number(port) }, 'admn', undefined, 60_000)
    assert.equal(text, `{"clientPorts":[${port}],"admin":null}\n`)
  })
})
