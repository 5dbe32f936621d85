import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { createSecureContext, createServer } from 'node:tls'
import { nodeWorld } from '@quorate/client/node/node-world'
import type { TlsCredentials } from '@quorate/security/tls/credentials'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { secureTransport } from '../../src/join/join-tls.ts'

test('a caller notices a close that follows the handshake', { timeout: 20_000 }, async (t) => {
  const identity = await (await DevelopmentCa.create()).issue({ name: 'a', hosts: ['127.0.0.1'] })
  const server = createServer(identity, (socket) => socket.once('data', () => socket.end('bye')))
  t.after(() => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const trust = { anchors: [], allowsPartialChain: true }
  const contexts = { dialContext: createSecureContext(identity), trust }
  const transport = secureTransport(nodeWorld.transport, { contexts } as unknown as TlsCredentials)

  let text = ''
  const closed = Promise.withResolvers<unknown>()
  const link = transport.dial(
    { host: '127.0.0.1', port: (server.address() as AddressInfo).port },
    {
      opened: () => link.send(Buffer.from('hello')),
      received: (bytes) => void (text += Buffer.from(bytes).toString()),
      closed: closed.resolve,
    },
  )
  t.after(() => link.close())
  assert.match(String(await closed.promise), /the server closed the connection/)
  assert.equal(text, 'bye')
})
