// Runs in a process of its own, because it measures what the whole process has allocated.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { connect, createSecureContext } from 'node:tls'
import koffi from 'koffi'
import { processMemory } from '../../../server/src/memory/process-memory.ts'
import { HttpsAcceptor } from '../../src/tls/https-acceptor.ts'
import { ca, client, Stores } from './credentials-fixture.ts'

koffi.struct('Usage', {
  before: koffi.array('size_t', 7),
  usedBytes: 'size_t',
  after: koffi.array('size_t', 2),
})
const usage = koffi.load('libc.so.6').func('Usage mallinfo2()') as () => { usedBytes: number }
const host = '127.0.0.1'
const connectionCount = 40

for (const hasList of [false, true])
  it(`frees the chain of a client that has left, ${hasList ? 'with' : 'without'} a revocation list`, async (t) => {
    const stores = new Stores(t)
    const list = hasList ? { crlFile: stores.write('crl', await ca.crl([])) } : {}
    const acceptor = new HttpsAcceptor(await stores.open({ ...list, reloadIntervalMs: 0 }))
    await using server = createServer(
      (tcp) => void acceptor.accept(tcp).then(({ socket }) => socket.resume().end()),
    )
    await once(server.listen(0, host), 'listening')
    const { port } = server.address() as AddressInfo
    // A leak of this chain would take about 100 KB, which is far above the noise.
    const secureContext = createSecureContext({
      key: client.key,
      cert: client.cert + ca.cert.repeat(20),
      ca: ca.cert,
    })
    const usedAfterVisits = async (): Promise<number> => {
      for (let at = 0; at < connectionCount; at++)
        await once(connect({ host, port, secureContext }).resume(), 'close')
      for (let at = 0; at < 3; at++) await setImmediate(processMemory.collect())
      return usage().usedBytes
    }
    const before = await usedAfterVisits()
    const leakedBytes = ((await usedAfterVisits()) - before) / connectionCount
    assert.ok(leakedBytes < 30_000, `${leakedBytes} bytes for each connection`)
  })
