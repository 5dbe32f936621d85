/** TLS on the client ports of a whole server. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import dns from 'node:dns/promises'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import { describe, it, type TestContext } from 'node:test'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'
import { ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import { Perms } from '@quorate/protocol/client/acl'
import {
  authPacket,
  createRequest,
  getDataResponse,
  pathWatchRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { startServer } from '../../../src/lifecycle/start-server.ts'
import { LineLog } from '../../../../../harness/line-log.ts'
import { noBody, temporaryDirectory, temporaryFile, untilClosed } from '../../server-fixture.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { dial, RawClient } from '../../../../../harness/raw-client.ts'
import { until } from '../../../../../harness/wait.ts'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'

const ca = await DevelopmentCa.create()
const own = await ca.issue({ name: 'server', hosts: ['127.0.0.1'] })
const keyStore = temporaryFile('server.pem', own.key + own.cert)
const trustStore = temporaryFile('ca.pem', ca.cert)
const anonymous = { ca: ca.cert }
const alice = { ...anonymous, ...(await ca.issue({ name: 'CN=alice,O=Example' })) }
const bob = { ...anonymous, ...(await ca.issue({ name: 'CN=bob', hosts: ['127.0.0.1'] })) }
const foreign = { ...anonymous, ...(await (await DevelopmentCa.create()).issue({ name: 'bob' })) }

const plainPort = 'clientPort=0\nclientPortAddress=127.0.0.1\n'
const securePort = 'secureClientPort=0\nsecureClientPortAddress=127.0.0.1\n'

async function start(t: TestContext, lines: string) {
  const text = `dataDir=${temporaryDirectory()}
4lw.commands.whitelist=*
forceSync=no
preAllocSize=64
ssl.keyStore.location=${keyStore}
ssl.trustStore.location=${trustStore}
${lines}`
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text } })
  const log = new LineLog()
  const server = await startServer({ config, log })
  t.after(() => server.halt())
  return { log, port: server.port, secure: server.securePort! }
}

function open(port: number, tls?: ConnectionOptions): Promise<RawSession> {
  return RawSession.open(port, { tls })
}

/** All but the `ip` identity. */
async function identitiesOf(client: RawSession): Promise<readonly string[]> {
  const body = new JuteReader((await client.call(OpCode.whoAmI, noBody, undefined)).body)
  const all = Array.from(
    { length: body.readInt() },
    () => `${body.readString()}:${body.readString()}`,
  )
  return all.filter((identity) => !identity.startsWith('ip:'))
}

async function createFor(client: RawSession, path: string, scheme: string, id: string) {
  const acl = [{ perms: Perms.all, id: { scheme, id } }]
  return (
    await client.call(OpCode.create, createRequest, { path, data: Buffer.from('x'), acl, flags: 0 })
  ).err
}

async function addAuth(client: RawSession, scheme: string, auth: string): Promise<number> {
  return (await client.call(OpCode.auth, authPacket, { type: 0, scheme, auth: Buffer.from(auth) }))
    .err
}

/** Sends a ClientHello, and resolves when the server has answered. The client then stays silent. */
async function stallHandshake(port: number): Promise<void> {
  const tcp = connect(port, '127.0.0.1').on('error', () => {})
  const socket = new Duplex({ read() {}, write: (bytes, _, done) => void tcp.write(bytes, done) })
  connectTls({ ...alice, socket })
  await once(tcp, 'data')
}

describe('TLS for clients', { timeout: 60_000 }, () => {
  it('identifies clients by certificate for x509 ACLs and the superuser', async (t) => {
    const { port, secure } = await start(
      t,
      `${plainPort}${securePort}X509AuthenticationProvider.superUser=CN=bob`,
    )
    const owner = await open(secure, alice)
    const admin = await open(secure, bob)
    const plain = await open(port)
    assert.deepEqual(await identitiesOf(owner), ['x509:CN=alice,O=Example'])
    assert.deepEqual(await identitiesOf(admin), ['x509:CN=bob', 'super:CN=bob'])
    assert.equal(await createFor(owner, '/a', 'auth', ''), ErrorCode.Ok)
    assert.equal(await createFor(owner, '/c', 'x509', 'CN=carol'), ErrorCode.Ok)
    assert.equal(await createFor(owner, '/bad', 'x509', 'carol'), ErrorCode.InvalidACL)
    assert.equal(await owner.get('/a'), 'x')
    assert.equal(await owner.get('/c'), ErrorCode.NoAuth)
    assert.equal(await admin.get('/c'), 'x')
    assert.equal(await plain.get('/a'), ErrorCode.NoAuth)
    assert.equal(await addAuth(owner, 'x509', ''), ErrorCode.Ok)
    assert.equal(await addAuth(plain, 'x509', 'CN=bob'), ErrorCode.AuthFailed)
    assert.match(
      await fourLetterWord(secure, 'conf', { tls: alice }),
      RegExp(`^clientPort=${port}\nsecureClientPort=${secure}\n`),
    )
  })

  it('closes the connection of a certificate that a reloaded list revokes', async (t) => {
    const crlFile = temporaryFile('crl.pem', await ca.crl([]))
    const { secure, log } = await start(
      t,
      `${securePort}quorate.ssl.crlFile=${crlFile}\nquorate.ssl.reloadIntervalMs=100`,
    )
    const revoked = await open(secure, alice)
    const other = await open(secure, bob)
    writeFileSync(crlFile, await ca.crl([alice]))
    await until(() => log.lines.some(({ code }) => code === 'TLS_CONNECTIONS_REVOKED'))
    await assert.rejects(revoked.ping())
    assert.equal((await other.ping()).err, 0)
  })

  it('streams the changes that a certificate may read', async (t) => {
    const { secure } = await start(t, securePort)
    await using owner = new ZooKeeper(`127.0.0.1:${secure}`, { tls: alice })
    await using other = new ZooKeeper(`127.0.0.1:${secure}`, { tls: bob })
    const streams = [owner.changes('/a'), other.changes('/a')]
    await Promise.all(streams.map((stream) => stream.opened()))
    assert.equal(await createFor(await open(secure, alice), '/a', 'auth', ''), ErrorCode.Ok)
    const [seen, withheld] = await Promise.all(
      streams.map(async (each) => (await each.next()).value!),
    )
    assert.deepEqual([seen.value, withheld.value, withheld.error?.code], ['x', undefined, 'NoAuth'])
  })

  it('serves without a plaintext port, and keeps large pipelined replies intact', async (t) => {
    const { port, secure } = await start(t, securePort)
    assert.equal(port, secure)
    assert.match(
      await fourLetterWord(secure, 'conf', { tls: alice }),
      RegExp(`^clientPort=-1\nsecureClientPort=${secure}\n`),
    )
    const client = await open(secure, alice)
    const values = [1, 20_000, 1_000_000].map((length, i) => String(i).repeat(length))
    for (const [i, value] of values.entries()) await client.create(`/${i}`, value)
    const reads = Array.from({ length: 30 }, (_, i) => i % 3)
    for (const i of reads)
      client.send(OpCode.getData, pathWatchRequest, { path: `/${i}`, watch: false })
    for (const i of reads) {
      const { data } = decode(getDataResponse, (await client.reply()).body)
      assert.ok(Buffer.from(data!).toString() === values[i])
    }
  })

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    it(`refuses a missing, foreign or expired certificate with ${maxVersion}`, async (t) => {
      const { secure, log } = await start(t, securePort)
      const expired = await ca.issue({
        name: 'old',
        notBefore: new Date(0),
        notAfter: new Date(1e12),
      })
      const attempts = [
        [anonymous, /presented no certificate/],
        [foreign, /not from a CA in the trust store/],
        [{ ...anonymous, ...expired }, /has expired/],
      ] as const
      for (const [tls, reason] of attempts) {
        const from = log.lines.length
        await assert.rejects(open(secure, { ...tls, maxVersion }))
        assert.match((await log.until('CLIENT_TLS_FAILED', { from })).message, reason)
      }
      const metrics = await fourLetterWord(secure, 'mntr', { tls: { ...alice, maxVersion } })
      assert.match(metrics, /outstanding_tls_handshake\t0\n[^]*unsuccessful_handshake\t3\n/)
    })
  }

  it('admits a client without a certificate if one is only wanted, but not a foreign one', async (t) => {
    const { secure } = await start(t, `${securePort}ssl.clientAuth=want`)
    assert.deepEqual(await identitiesOf(await open(secure, anonymous)), [])
    assert.deepEqual(await identitiesOf(await open(secure, bob)), ['x509:CN=bob'])
    await assert.rejects(open(secure, foreign))
  })

  it('gives no identity with clientAuth=none', async (t) => {
    const { secure } = await start(t, `${securePort}ssl.clientAuth=none`)
    assert.deepEqual(await identitiesOf(await open(secure, bob)), [])
  })

  it('verifies the host of a client on request', async (t) => {
    const { secure, log } = await start(t, `${securePort}ssl.clientHostnameVerification=true`)
    assert.deepEqual(await identitiesOf(await open(secure, bob)), ['x509:CN=bob'])
    await assert.rejects(open(secure, alice))
    assert.match((await log.until('CLIENT_TLS_FAILED')).message, /does not name 127.0.0.1/)
  })

  it('accepts the reverse name of a client only with ssl.allowReverseDnsLookup (CVE-2026-24281)', async (t) => {
    t.mock.method(dns, 'lookupService', async () => ({ hostname: 'app.test', service: '0' }))
    t.mock.method(dns, 'lookup', async () => [{ address: '127.0.0.1', family: 4 }])
    const named = { ...anonymous, ...(await ca.issue({ name: 'CN=app', hosts: ['app.test'] })) }
    const lines = `${securePort}ssl.clientHostnameVerification=true\n`
    const strict = await start(t, lines)
    await assert.rejects(open(strict.secure, named))
    const { message } = await strict.log.until('CLIENT_TLS_FAILED')
    assert.match(message, /set ssl\.allowReverseDnsLookup=true/)
    const lenient = await start(t, `${lines}ssl.allowReverseDnsLookup=true`)
    assert.deepEqual(await identitiesOf(await open(lenient.secure, named)), ['x509:CN=app'])
  })

  it('accepts both on a unified port, where enforce.auth can demand a certificate', async (t) => {
    const { port, secure } = await start(
      t,
      `${plainPort}client.portUnification=true\nenforce.auth.enabled=true\nenforce.auth.schemes=x509`,
    )
    assert.equal(secure, undefined)
    assert.deepEqual(
      [await fourLetterWord(port, 'ruok'), await fourLetterWord(port, 'ruok', { tls: bob })],
      ['imok', 'imok'],
    )
    assert.equal(await (await open(port, bob)).get('/missing'), ErrorCode.NoNode)
    assert.equal(await (await open(port)).get('/'), ErrorCode.SessionClosedRequireSaslAuth)
  })

  it("sends a partitioned server's dump to a client that has ended its output", async (t) => {
    const { port } = await start(
      t,
      `${plainPort}client.portUnification=true\nquorate.partitions=/t/*`,
    )
    for (const tls of [alice, undefined])
      assert.match(await textOf(dial(port, { tls }).end('dump')), /^Connections dump/m)
  })

  it('logs plaintext on the TLS port, and TLS on the plaintext port', async (t) => {
    const { port, secure, log } = await start(t, plainPort + securePort)
    await assert.rejects(open(secure))
    assert.match((await log.until('CLIENT_SPOKE_PLAINTEXT')).message, /^from 127.0.0.1:\d+: /)
    await assert.rejects(open(port, alice))
    assert.match((await log.until('CLIENT_SPOKE_TLS')).message, /secureClientPort/)
  })

  it('counts the connections of both ports against one limit', async (t) => {
    const { port, secure, log } = await start(t, `${plainPort}${securePort}maxClientCnxns=2`)
    await open(port)
    await open(secure, alice)
    await assert.rejects(open(secure, alice))
    await assert.rejects(open(port))
    await log.until('CLIENT_CONNECTIONS_EXCEEDED')
  })

  it('bounds the outstanding handshakes, which silent connections do not use up', async (t) => {
    const { port, secure, log } = await start(
      t,
      `${plainPort}${securePort}netty.server.outstandingHandshake.limit=1\nssl.handshakeDetectionTimeoutMillis=60000`,
    )
    await RawClient.connect(secure)
    await stallHandshake(secure)
    await assert.rejects(open(secure, alice))
    await log.until('CLIENT_HANDSHAKES_EXCEEDED')
    assert.match(
      await fourLetterWord(port, 'mntr'),
      /tls_handshake\t1\nzk_tls_handshake_exceeded\t1\n/,
    )
  })

  it('closes a connection whose handshake does not finish in time', async (t) => {
    const { port, secure, log } = await start(
      t,
      `${plainPort}${securePort}ssl.handshakeDetectionTimeoutMillis=50`,
    )
    await untilClosed({ client: await RawClient.connect(secure) })
    assert.match((await log.until('CLIENT_TLS_FAILED')).message, /within 50 ms/)
    const partial = connect(secure, '127.0.0.1').resume()
    partial.write(Buffer.of(0x16, 3, 1))
    await once(partial, 'close')
    assert.match(await fourLetterWord(port, 'mntr'), /outstanding_tls_handshake\t0\n/)
  })

  it('closes an established connection that renegotiates', async (t) => {
    const { secure } = await start(t, `${securePort}nio.sessionlessCnxnTimeout=600000`)
    const tls = connectTls({ ...alice, port: secure, host: '127.0.0.1', maxVersion: 'TLSv1.2' })
    await once(tls, 'secureConnect')
    assert.equal(await fourLetterWord(secure, 'ruok', { tls: alice }), 'imok')
    tls.on('error', () => {}).resume()
    assert.ok(tls.renegotiate({}, () => {}))
    await new Promise((resolve) => tls.once('close', resolve))
  })

  it('closes an established connection that sends a damaged record', async (t) => {
    const { secure } = await start(t, `${securePort}nio.sessionlessCnxnTimeout=600000`)
    const tcp = connect(secure, '127.0.0.1')
    const socket = new Duplex({ read() {}, write: (bytes, _, done) => void tcp.write(bytes, done) })
    tcp.on('error', () => {}).on('data', (bytes) => socket.push(bytes))
    const tls = connectTls({ ...alice, socket, host: '127.0.0.1', maxVersion: 'TLSv1.2' })
    await once(tls, 'secureConnect')
    tls.on('error', () => {})
    tcp.write(Buffer.concat([Buffer.of(0x17, 3, 3, 0, 64), Buffer.alloc(64)]))
    await new Promise((resolve) => tcp.once('close', resolve))
    assert.equal(await fourLetterWord(secure, 'ruok', { tls: alice }), 'imok')
  })
})

describe('the ensemble scheme', { timeout: 60_000 }, () => {
  it('accepts a listed name, and closes the connection without a reply for another', async (t) => {
    const { port } = await start(
      t,
      `${plainPort}ensembleAuthName=blue, green\nauthProvider.1=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider`,
    )
    const client = await open(port)
    assert.equal(await addAuth(client, 'ensemble', 'green'), ErrorCode.Ok)
    assert.equal(await addAuth(client, 'ensemble', ''), ErrorCode.Ok)
    assert.deepEqual(await identitiesOf(client), [])
    assert.equal(await createFor(client, '/x', 'x509', 'CN=bob'), ErrorCode.InvalidACL)
    await assert.rejects(addAuth(client, 'ensemble', 'red'), /closed the connection/)
  })
})

it('sends shared values whole and in order between small replies, with and without TLS', async (t) => {
  const { port, secure } = await start(t, plainPort + securePort)
  const data = randomBytes(700_001)
  for (const [at, client] of [await open(port), await open(secure, alice)].entries()) {
    await client.create(`/${at}`, data)
    for (let count = 0; count < 20; count++)
      for (const path of [`/${at}`, '/none'])
        client.send(OpCode.getData, pathWatchRequest, { path, watch: false })
    for (let count = 0; count < 20; count++) {
      assert.ok(data.equals(decode(getDataResponse, (await client.reply()).body).data!))
      assert.equal((await client.reply()).err, ErrorCode.NoNode)
    }
  }
})
