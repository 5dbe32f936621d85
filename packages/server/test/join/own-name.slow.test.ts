/** Servers whose own name resolves to a loopback address, as Debian's hosts file makes it. */
import assert from 'node:assert/strict'
import { Socket } from 'node:dgram'
import dns from 'node:dns'
import { isIP, type LookupFunction, Server } from 'node:net'
import { test, type TestContext } from 'node:test'
import { until } from '../../../../harness/wait.ts'
import { isShadowedName, outwardHostsTo } from '../../src/ensemble/outward-hosts.ts'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { JoinedServers, type Keys, membersOf } from './joined-servers.ts'

const options = { timeout: 120_000 }
const ca = await DevelopmentCa.create()

function resolveNames(t: TestContext, addressByName: Readonly<Record<string, string>>): void {
  const real = dns.lookup as LookupFunction
  const lookup: LookupFunction = (name, flags, answer) => {
    const address = addressByName[name] ?? name
    if (isIP(address) === 0) setImmediate(answer, new Error('ENOTFOUND'), [])
    else real(address, flags, answer)
  }
  t.mock.method(dns, 'lookup', lookup as typeof dns.lookup)
}

/** The keys of a server on the machine zk.test, whose join address is that of slot 0. */
async function secured(
  servers: JoinedServers,
  slot: number,
  host = 'zk.test',
  issuer = ca,
): Promise<Keys> {
  const { key, cert } = await issuer.issue({ name: `server-${slot}`, hosts: [host] })
  return {
    'quorate.joinSecretFile': undefined,
    'quorate.advertise': servers.peerAddress(slot).replace('127.0.0.1', 'zk.test'),
    'quorate.join': `zk.test:${servers.port(0)}`,
    'quorate.bootstrap': slot === 0,
    clientPortAddress: 'zk.test',
    sslQuorum: true,
    'ssl.quorum.keyStore.location': servers.file(`${slot}.pem`, key + cert),
    'ssl.quorum.trustStore.location': servers.file('ca.pem', ca.cert),
  }
}

for (const address of ['127.0.1.1', '127.0.0.1', '127.0.0.2'])
  test(
    `a server at ${address} accepts its own certificate with strict verification`,
    options,
    async (t) => {
      resolveNames(t, { 'zk.test': address })
      const servers = await JoinedServers.create(t)
      const keys = await secured(servers, 0)
      const server = await servers.start(0, {
        ...keys,
        clientPort: undefined,
        clientPortAddress: undefined,
        secureClientPort: servers.port(0),
        secureClientPortAddress: 'zk.test',
        'ssl.keyStore.location': keys['ssl.quorum.keyStore.location'],
        'ssl.trustStore.location': keys['ssl.quorum.trustStore.location'],
        'ssl.clientHostnameVerification': true,
        'ssl.quorum.allowReverseDnsLookup': false,
      })
      assert.equal(membersOf(server), '1v')
    },
  )

test(
  "a local caller needs this machine's certificate, and learns why another is refused",
  options,
  async (t) => {
    resolveNames(t, { 'zk.test': '127.0.1.1', 'other.test': '192.0.2.7' })
    const servers = await JoinedServers.create(t)
    await servers.start(0, await secured(servers, 0))
    await assert.rejects(servers.start(1, await secured(servers, 1, 'other.test')), {
      code: 'JOIN_UNAUTHORIZED',
      message:
        /^(?!.*secret).*is for other\.test, not for 127\.0\.0\.1.*Make its host name resolve/i,
    })
    const foreign = await DevelopmentCa.create({ name: 'foreign' })
    await assert.rejects(servers.start(1, await secured(servers, 1, 'zk.test', foreign)), {
      code: 'JOIN_UNAUTHORIZED',
      message: /^(?!.*secret).*not from a CA in the trust store.*ssl\.quorum\.trustStore/i,
    })
    assert.equal(membersOf(await servers.start(1, await secured(servers, 1))), '1v 2o')
    await servers.leave(1)
  },
)

test(
  'the peer ports open towards a member on another machine when it joins',
  options,
  async (t) => {
    resolveNames(t, { 'zk.test': '127.0.1.1' })
    // The route to the joining server has this source, which can be bound but is not written as a loopback address.
    const outward = '::ffff:127.0.0.3'
    t.mock.method(Socket.prototype, 'address', function (this: Socket) {
      return { address: this.remoteAddress().address === '127.0.0.1' ? outward : '127.0.0.1' }
    })
    const listen = t.mock.method(Server.prototype, 'listen')
    const outwardPorts = (): string[] =>
      listen.mock.calls.flatMap((call) => {
        const bound = (call.this as Server).address()
        return typeof bound === 'object' && bound?.address === outward ? [String(bound.port)] : []
      })
    const servers = await JoinedServers.create(t)
    const [, ...ports] = servers.peerAddress(0).split(':')
    await servers.start(0, {
      'quorate.bootstrap': true,
      'quorate.advertise': `zk.test:${ports.join(':')}`,
    })
    assert.deepEqual(outwardPorts(), [])
    await servers.start(1, { 'quorate.join': servers.address(0) })
    assert.match(
      (await servers.logs[0].until('PEER_NAME_IS_LOOPBACK')).message,
      /zk\.test.*etc\/hosts/,
    )
    await until(() => ports.every((port) => outwardPorts().includes(port)))
  },
)

test('loopback that was chosen on purpose opens no other address', async (t) => {
  resolveNames(t, { 'zk.test': '127.0.1.1', localhost: '127.0.0.1', 'other.test': '192.0.2.7' })
  for (const host of ['localhost', '127.0.1.1', '::1', 'other.test', 'unknown.test'])
    assert.equal(await isShadowedName(host), false, host)
  const local = ['zk.test', 'localhost', '127.0.0.2', '0:0:0:0:0:0:0:1', '0.0.0.0', 'unknown.test']
  assert.deepEqual(await outwardHostsTo(local), [])
})
