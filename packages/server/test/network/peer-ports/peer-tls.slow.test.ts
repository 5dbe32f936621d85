/** The TLS step by itself: which certificates a port and a dial accept, with a name service that the test controls. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { afterEach, describe, it } from 'node:test'
import { connect as secureConnect, createSecureContext } from 'node:tls'
import type { NameService } from '@quorate/client/node/host-resolver'
import type { TlsConfig } from '@quorate/config/security/tls-config'
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { DevelopmentCa, type IssuedCertificate } from '@quorate/security/development-ca'
import { CertificateHosts } from '@quorate/security/peer-tls/certificate-hosts'
import { HostAliases } from '@quorate/security/peer-tls/host-aliases'
import { PeerVerifier } from '@quorate/security/peer-tls/peer-verifier'
import { PeerDial } from '../../../src/network/peer-ports/peer-dial.ts'
import { PeerSockets } from '../../../src/network/peer-ports/peer-sockets.ts'
import { handshakesMax, PeerTls } from '../../../src/network/peer-ports/peer-tls.ts'
import { LineLog } from '../../../../../harness/line-log.ts'
import { freePort } from '../../../../../harness/ports.ts'
import { until } from '../../../../../harness/wait.ts'
import { idleListener, testPeerPort } from './test-peer-port.ts'

const host = '127.0.0.1'
const ca = await DevelopmentCa.create()
const foreignCa = await DevelopmentCa.create()
const issue = (...hosts: string[]): Promise<IssuedCertificate> => ca.issue({ name: 'peer', hosts })
const loopback = await issue(host)
const enter = (event: () => void): void => event()
const cleanups: (() => unknown)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup()
})

/** The loopback address is called `name`, and each name in `addresses` has that address. */
function namesOf(name: string, addresses: Readonly<Record<string, string>>): NameService {
  return {
    nameOf: async (address) => (address === host ? name : await Promise.reject(new Error('none'))),
    addressesOf: async (each) => (each in addresses ? [addresses[each]] : []),
  }
}

const membershipOf = (hosts: readonly string[]) =>
  parseMembership(hosts.map((each, i) => `server.${i + 1}=${each}:${i + 1}:1${i}`).join('\n'))

interface Setup {
  readonly identity?: IssuedCertificate
  readonly tls?: Partial<TlsConfig>
  readonly names?: NameService
  readonly hasKeyPerRole?: boolean
  readonly members?: readonly string[]
}

async function server(setup: Setup = {}) {
  const { identity = loopback, names = namesOf('none', {}), members = [host] } = setup
  const log = new LineLog()
  const memberships = { committed: membershipOf(members), lastSeen: membershipOf(members) }
  const tls: TlsConfig = {
    prefix: 'ssl.quorum.',
    keyStore: { location: '' },
    clientAuth: 'need',
    verifiesServerHostname: true,
    verifiesClientHostname: true,
    allowsReverseDns: true,
    handshakeTimeoutMs: 60_000,
    reloadIntervalMs: 0,
    ...setup.tls,
  }
  const secureContext = createSecureContext({ ...identity, ca: ca.cert })
  const trust = { anchors: [], allowsPartialChain: true }
  const hasKeyPerRole = setup.hasKeyPerRole ?? false
  const upgrade = new PeerTls({
    config: { dialsTls: true, acceptsPlaintext: false, tls },
    credentials: { contexts: { secureContext, dialContext: secureContext, trust, hasKeyPerRole } },
    memberships,
    names,
    log,
  })
  const sockets = new PeerSockets({ keepAliveDelayMs: 10_000, upgrade })
  const admitted = Promise.withResolvers<PeerLink>()
  const ended = Promise.withResolvers<string>()
  let text = ''
  const listener = testPeerPort({
    name: 'quorum',
    sockets,
    accepted(link) {
      admitted.resolve(link)
      return {
        received: (bytes, start, end) =>
          (text += Buffer.from(bytes.subarray(start, end)).toString()),
        drained() {},
        closed: () => ended.resolve(text),
      }
    },
    acceptFailed: assert.fail,
    addressUnavailable: assert.fail,
  })
  const port = await freePort()
  await listener.listen([{ host, port }])
  cleanups.push(
    () => listener.close(),
    () => sockets.closeAll(),
  )
  /** 'admitted', or the message of the refusal. */
  const outcome = Promise.race([
    admitted.promise.then(() => 'admitted'),
    log.until('PEER_TLS_FAILED').then(({ message }) => message),
  ])
  const link = admitted.promise
  const received = ended.promise
  return { port, log, sockets, upgrade, memberships, outcome, link, received }
}

function tracked(socket: Socket): Socket {
  cleanups.push(() => socket.destroy())
  return socket.on('error', () => {}).resume()
}

function visit(port: number, identity?: IssuedCertificate): Socket {
  return tracked(secureConnect({ host, port, ca: ca.cert, ...identity }))
}

const named = await issue('zk1.example')
const ownName = namesOf('zk1.example', { 'zk1.example': host })
const past = new Date(Date.now() - 60_000)

describe('a peer port with TLS', () => {
  const hosts = [host]
  const cases: [
    string,
    Promise<IssuedCertificate> | IssuedCertificate | undefined,
    Setup,
    RegExp,
  ][] = [
    ['admits a certificate for the source address', loopback, {}, /^admitted/],
    ['admits a certificate for the reverse name', named, { names: ownName }, /^admitted/],
    [
      'refuses a reverse name that does not resolve back',
      named,
      { names: namesOf('zk1.example', {}) },
      /not for 127/,
    ],
    [
      'refuses the reverse name if lookups are not allowed',
      named,
      { names: ownName, tls: { allowsReverseDns: false } },
      /not for 127.*set ssl\.quorum\.allowReverseDnsLookup=true/,
    ],
    [
      "admits a certificate for a member's host without a reverse lookup",
      named,
      { names: ownName, members: ['zk1.example'], tls: { allowsReverseDns: false } },
      /^admitted/,
    ],
    [
      "refuses a certificate for a member's host from another address",
      named,
      { names: namesOf('none', { 'zk1.example': '127.0.0.2' }), members: ['zk1.example'] },
      /not for 127/,
    ],
    [
      "admits a member on this machine whose name has Debian's address",
      named,
      { names: namesOf('none', { 'zk1.example': '127.0.1.1' }), members: ['zk1.example'] },
      /^admitted/,
    ],
    [
      'refuses another host (CVE-2026-59969)',
      issue('192.0.2.1'),
      {},
      /for 192\.0\.2\.1, not for 127\.0\.0\.1/,
    ],
    [
      'admits another host without verification',
      named,
      { tls: { verifiesClientHostname: false } },
      /^admitted/,
    ],
    ['refuses a peer without a certificate', undefined, {}, /^Refused.*certificate/],
    [
      'admits a peer without a certificate if one is only wanted',
      undefined,
      { tls: { clientAuth: 'want' } },
      /^admitted/,
    ],
    ['refuses a foreign CA', foreignCa.issue({ name: 'x', hosts }), {}, /^Refused/],
    [
      'refuses a foreign CA if a certificate is only wanted',
      foreignCa.issue({ name: 'x', hosts }),
      { tls: { clientAuth: 'want' } },
      /^Refused/,
    ],
    [
      'refuses an expired certificate',
      ca.issue({ name: 'x', hosts, notAfter: past }),
      {},
      /expired/,
    ],
    [
      "refuses a client's certificate",
      ca.issue({ name: 'x', hosts, usage: ['client'] }),
      {},
      /is a client certificate/,
    ],
    [
      "admits a member's client certificate if servers have a key for each role",
      ca.issue({ name: 'x', hosts, usage: ['client'] }),
      { hasKeyPerRole: true },
      /^admitted/,
    ],
    [
      "refuses another host's client certificate if servers have a key for each role",
      ca.issue({ name: 'x', hosts, usage: ['client'] }),
      { hasKeyPerRole: true, members: ['127.0.0.2'] },
      /is a client certificate, and names the host of no server/,
    ],
  ]
  for (const [title, identity, setup, expected] of cases) {
    it(title, async () => {
      const { port, outcome, log } = await server(setup)
      visit(port, await identity)
      assert.match(await outcome, expected)
      if ((await outcome) !== 'admitted')
        assert.equal((await log.until('PEER_TLS_FAILED')).level, 'warn')
    })
  }

  it('delivers what a peer sent before it hung up during verification', async () => {
    const name = Promise.withResolvers<string>()
    const { port, received } = await server({ names: { ...ownName, nameOf: () => name.promise } })
    await once(visit(port, named).end('hello'), 'close')
    name.resolve('zk1.example')
    assert.equal(await received, 'hello')
  })

  it('sends several writes within one event-loop iteration, and queues what the kernel refuses', async () => {
    const { port, link: admitted } = await server()
    const peer = visit(port, loopback)
    const link = await admitted
    const chunks: Buffer[] = []
    peer.on('data', (chunk: Buffer) => chunks.push(chunk))
    const parts = [20, 20, 20, 16_000_000, 20].map((length, i) => Buffer.alloc(length, i))
    const queued = parts.map((part) => {
      link.write(part, 0, part.length)
      return link.queuedBytes > 0
    })
    assert.deepEqual(queued, [false, false, false, true, true])
    await until(() => link.queuedBytes === 0)
    link.close()
    await once(peer, 'close')
    assert.ok(Buffer.concat(chunks).equals(Buffer.concat(parts)))
  })

  it('closes a connection whose stream is corrupted', async () => {
    const { port, link, received } = await server()
    const socket = tracked(connect(port, host))
    const relay = new Duplex({
      read() {},
      write: (chunk: Buffer, _encoding, done) => void socket.write(chunk, done),
    })
    socket.on('data', (chunk) => relay.push(chunk))
    tracked(secureConnect({ socket: relay, host, ca: ca.cert, ...loopback }))
    await link
    socket.write(Buffer.concat([Buffer.from([23, 3, 3, 0, 32]), Buffer.alloc(32)]))
    assert.equal(await received, '')
  })

  for (const hangUp of ['destroy', 'resetAndDestroy'] as const)
    it(`does not warn of a peer that cancels its dial: ${hangUp}`, async () => {
      const { port, log } = await server()
      const socket = tracked(connect(port, host)).once('data', () => socket[hangUp]())
      const relay = new Duplex({
        read() {},
        write: (chunk: Buffer, _encoding, done) => void socket.write(chunk, done),
      })
      tracked(secureConnect({ socket: relay, host }))
      assert.equal((await log.until('PEER_TLS_FAILED')).level, 'info')
    })

  it('ends a handshake that takes too long', async () => {
    const { port, outcome } = await server({ tls: { handshakeTimeoutMs: 20 } })
    await once(
      tracked(connect(port, host)).on('connect', function (this: Socket) {
        this.write('\x16')
      }),
      'close',
    )
    assert.match(await outcome, /within 20 ms/)
  })

  it('limits handshakes, and still admits a server', async () => {
    const { port, outcome, link } = await server()
    for (let i = 0; i <= handshakesMax; i++) tracked(connect(port, host))
    assert.match(await outcome, /more than 128 handshakes/)
    visit(port, loopback)
    assert.ok((await link).mayClaim!(1))
  })
})

describe('the ID that a peer claims', () => {
  const members = ['zk1.example', 'zk2.example', '0.0.0.0']
  const claims = async (identity: IssuedCertificate, names = ownName): Promise<number[]> => {
    const { port, link } = await server({ members, names })
    visit(port, identity)
    const admitted = await link
    return [1, 2, 3, 4].filter((id) => admitted.mayClaim!(id))
  }

  it('is its own, or one without a known host', async () => {
    assert.deepEqual(await claims(named), [1, 3, 4])
  })

  it('is any with a shared wildcard certificate', async () => {
    assert.deepEqual(await claims(await issue('*.example')), [1, 2, 3, 4])
  })

  it("is that of the member whose name resolves to the certificate's address", async () => {
    assert.deepEqual(await claims(loopback, namesOf('none', { 'zk2.example': host })), [2, 3, 4])
  })

  it('is checked again when a member with that ID is proposed', async () => {
    const { port, link, log, memberships, upgrade, received } = await server()
    visit(port, loopback)
    assert.ok((await link).mayClaim!(2))
    memberships.lastSeen = membershipOf([host, 'zk2.example'])
    upgrade.membershipChanged()
    await received
    assert.match((await log.until('PEER_IDENTITY_REFUSED')).message, /server 2.*zk2\.example/)
  })
})

describe('a dial with TLS', () => {
  const cases: [string, Promise<IssuedCertificate> | IssuedCertificate, Setup, RegExp][] = [
    ['accepts a certificate for the address', loopback, {}, /^opened/],
    ['accepts a certificate for the reverse name', named, { names: ownName }, /^opened/],
    [
      'refuses another host (CVE-2026-59969)',
      named,
      {},
      /is for zk1\.example, not for 127\.0\.0\.1/,
    ],
    [
      'accepts another host without verification',
      named,
      { tls: { verifiesServerHostname: false } },
      /^opened/,
    ],
    [
      'refuses a foreign CA without verification',
      foreignCa.issue({ name: 'x', hosts: [host] }),
      { tls: { verifiesServerHostname: false } },
      /TLS failed/,
    ],
  ]
  for (const [title, identity, setup, expected] of cases) {
    it(title, async () => {
      const { port } = await server({ identity: await identity })
      const { sockets } = await server(setup)
      const { promise, resolve } = Promise.withResolvers<string>()
      const opened = () => {
        resolve('opened')
        return idleListener
      }
      const parts = { addresses: [{ host, port }], connect, timeoutMs: 60_000, sockets, enter }
      const dial = new PeerDial(parts, { opened, failed: resolve })
      cleanups.push(() => dial.cancel())
      assert.match(await promise, expected)
    })
  }
})

describe('the hosts of a certificate', () => {
  const cases: [name: string, hosts: string[], valid: string[], invalid: string[]][] = [
    ['zk1', [], ['zk1', 'ZK1'], ['zk2', host]],
    [host, [], [host], ['127.0.0.2']],
    ['zk1', ['zk2'], ['zk2'], ['zk1']],
    ['zk1', ['::1'], ['::1', '0:0:0:0:0:0:0:1'], ['zk1', '::2']],
    ['x', ['*.zk-hs.ns.svc'], ['zk-0.zk-hs.ns.svc'], ['zk-hs.ns.svc', 'a.b.zk-hs.ns.svc']],
    ['x', ['zk*k.example'], ['zk1k.example'], ['zk.example', 'ak1k.example']],
    ['x', ['*.ns.svc', 'zk1.'], ['a.ns.svc.', 'zk1', 'zk1.'], ['a.ns.svc..', 'zk1..', '.']],
    ['x', ['*.0.0.1'], [], [host]],
    ['x', ['a, DNS:zk1'], [], ['zk1']],
  ]
  for (const [name, hosts, valid, invalid] of cases) {
    it(`are matched for CN=${name} with [${hosts.join(' ')}]`, async () => {
      const { cert } = await ca.issue({ name, hosts })
      const certificate = new CertificateHosts(new X509Certificate(cert))
      assert.deepEqual(
        [...valid, ...invalid].filter((each) => certificate.includes(each)),
        valid,
      )
    })
  }
})

describe('a server that joins from an address without a reverse DNS entry', () => {
  const address = '192.0.2.4'
  const verify = ({ cert }: IssuedCertificate, allowsReverseDns = true): Promise<void> => {
    const members = membershipOf(['zk1'])
    const names = namesOf('none', { zk4: address, zk5: '192.0.2.5' })
    const verifier = new PeerVerifier(
      { committed: members, lastSeen: members },
      new HostAliases({ allowsReverseDns }, names),
      new LineLog(),
    )
    const certificate = new CertificateHosts(new X509Certificate(cert))
    return verifier.verifyJoining({ certificate, address, portName: 'client', disconnect() {} })
  }

  it('is accepted if a name in its certificate resolves to that address', async () => {
    await assert.doesNotReject(verify(await issue('zk5', 'zk4')))
  })

  it('is refused with the certificate of another host or of a client, or if DNS is not trusted', async () => {
    await assert.rejects(verify(await issue('zk5')), /not for 192\.0\.2\.4/)
    const client = await ca.issue({ name: 'zk4', hosts: ['zk4'], usage: ['client'] })
    await assert.rejects(verify(client), /is a client certificate/)
    await assert.rejects(verify(await issue('zk4'), false), /not for 192\.0\.2\.4/)
  })
})
