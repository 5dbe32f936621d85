import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { it } from 'node:test'
import { connect, TLSSocket } from 'node:tls'
import { verifyClient } from '../../src/tls/client-certificate.ts'
import { ca, client, Stores } from './credentials-fixture.ts'

it('verifyClient gives its caller the chain that the client has presented', async (t) => {
  const { config } = await new Stores(t).open({ reloadIntervalMs: 0 })
  const keys = { key: client.key, cert: client.cert + ca.cert, ca: ca.cert }
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  connect({ ...keys, host: '127.0.0.1', port, rejectUnauthorized: false }).resume()
  const [tcp] = (await once(server, 'connection')) as [Socket]
  const socket = new TLSSocket(tcp, { ...keys, isServer: true, requestCert: true })
  await once(socket, 'secure')
  t.after(() => void socket.end(() => server.close()))
  let issuer: string | undefined
  await verifyClient(socket, config, (shown) => (issuer = shown.issuerCertificate?.fingerprint))
  assert.equal(issuer, new X509Certificate(ca.cert).fingerprint)
})
