import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { connect, type ConnectionOptions, createServer } from 'node:tls'
import { DevelopmentCa, type IssuedCertificate } from '../src/development-ca.ts'

const ca = await DevelopmentCa.create()
const hosts = ['localhost', '127.0.0.1', '::1']

/** What OpenSSL says about a server's certificate: `ok` or an error code. */
async function verdict(
  issued: IssuedCertificate,
  options: ConnectionOptions = {},
): Promise<string> {
  await using server = createServer(issued, (socket) => socket.on('error', () => {}).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const socket = connect({ host: '127.0.0.1', port, ca: ca.cert, ...options })
  try {
    await once(socket, 'secureConnect')
    return 'ok'
  } catch (error) {
    return (error as NodeJS.ErrnoException).code!
  } finally {
    socket.destroy()
  }
}

test('a certificate has the requested name and hosts', async () => {
  const { cert } = await ca.issue({ name: 'CN=app,O=Example\\, Inc.', hosts })
  const { subject, subjectAltName } = new X509Certificate(cert)
  assert.equal(subject, 'O=Example\\, Inc.\nCN=app')
  assert.equal(subjectAltName, 'DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1')
})

test('certificates of the root, an intermediate and a restored authority verify', async () => {
  for (const issuer of [ca, await ca.intermediate({ name: 'middle' }), DevelopmentCa.load(ca)])
    assert.equal(await verdict(await issuer.issue({ name: 'server', hosts })), 'ok')
})

test('validity, usage and revocation take effect', async () => {
  const expired = await ca.issue({ name: 'old', hosts, notAfter: new Date(Date.now() - 1000) })
  assert.equal(await verdict(expired), 'CERT_HAS_EXPIRED')
  const client = await ca.issue({ name: 'client', hosts, usage: ['client'] })
  assert.equal(await verdict(client), 'INVALID_PURPOSE')
  const server = await ca.issue({ name: 'server', hosts })
  assert.equal(await verdict(server, { crl: await ca.crl([server]) }), 'CERT_REVOKED')
  assert.equal(await verdict(server, { crl: await ca.crl([client]) }), 'ok')
  assert.equal(await verdict(server, { crl: await ca.crl([]) }), 'ok')
})

test('an authority is not restored with the key of another', async () => {
  const { key } = await DevelopmentCa.create()
  assert.throws(() => DevelopmentCa.load({ cert: ca.cert, key }), /does not match/)
})
