/** `dns-srv://` connect strings with a name server on the loopback interface. */
import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import dns from 'node:dns'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { describe, it, type TestContext } from 'node:test'
import { createServer } from 'node:tls'
import { startEnsemble } from '@quorate/testkit'
import { type ServerAddress, ZooKeeper } from '../../src/node/index.ts'
import { lookupSrv } from '../../src/node/srv-lookup.ts'
import { authority, serverCertificate } from '../support/certificates.ts'
import { serveOver } from '../support/socket-server.ts'

const words = (...values: number[]): number[] => values.flatMap((word) => [word >> 8, word & 0xff])

/** The answer to a query (RFC 1035, section 4.1), or "no such name" if there are no targets. */
function answerTo(query: Buffer, targets: readonly ServerAddress[]): Buffer {
  const question = query.subarray(12, query.indexOf(0, 12) + 5)
  const records = targets.flatMap(({ host, port }, priority) => {
    const labels = host.split('.').filter(Boolean)
    const name = [...labels.flatMap((label) => [label.length, ...Buffer.from(label)]), 0]
    return [...words(0xc00c, 33, 1, 0, 0, 6 + name.length, priority, 0, port), ...name]
  })
  const flags = targets.length === 0 ? 0x8183 : 0x8180
  const header = words(query.readUInt16BE(0), flags, 1, targets.length, 0, 0)
  return Buffer.from([...header, ...question, ...records])
}

/** Makes this the only name server of the process until the test ends. */
async function serveRecords(t: TestContext, targets: () => ServerAddress[]): Promise<void> {
  const socket = createSocket('udp4', (query, { port, address }) =>
    socket.send(answerTo(query, targets()), port, address),
  )
  await once(socket.bind(0, '127.0.0.1'), 'listening')
  const before = dns.getServers()
  dns.setServers([`127.0.0.1:${socket.address().port}`])
  t.after(() => {
    dns.setServers(before)
    socket.close()
  })
}

describe('SRV records', { timeout: 30_000 }, () => {
  it('give each usable target once', async (t) => {
    await serveRecords(t, () => [
      { host: 'A.test.', port: 1 },
      { host: 'a.test.', port: 1 },
      { host: 'b.test.', port: 0 },
      { host: '.', port: 1 },
    ])
    assert.deepEqual(await lookupSrv('_zk._tcp.test.').servers, [{ host: 'a.test', port: 1 }])
  })

  it('are named in the error if they do not exist', async (t) => {
    await serveRecords(t, () => [])
    await assert.rejects(lookupSrv('zk.test').servers, { message: /ENOTFOUND zk.test/ })
  })

  it('lead a session with a chroot to a server that was not listed at first', async (t) => {
    await using ensemble = await startEnsemble(3)
    const leader = await ensemble.leader()
    const first = ensemble.members.find((member) => member !== leader)!
    const operator = await leader.client()
    await operator.create('/app', '')
    let { port } = first
    await serveRecords(t, () => [{ host: '127.0.0.1', port }])
    await using zk = new ZooKeeper('dns-srv://_zk._tcp.test/app')
    await zk.sync()
    await zk.create('/e', 'value', { ephemeral: true })
    port = leader.port
    await first.stop()
    assert.equal(await zk.get('/e'), 'value')
    assert.equal(zk.server?.port, leader.port)
    assert.equal((await operator.exists('/app/e'))?.ephemeralOwner, zk.sessionId)
  })

  it('give the name that TLS sends and verifies', async (t) => {
    const names: unknown[] = []
    await using server = createServer(serverCertificate, (socket) => {
      names.push(socket.servername)
      serveOver(socket)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    await serveRecords(t, () => [{ host: 'localhost.', port }])
    await using zk = new ZooKeeper('dns-srv://zk.test', { tls: { ca: authority } })
    assert.equal(await zk.get('/a'), 'value of /a')
    assert.deepEqual(names, ['localhost'])
  })
})
