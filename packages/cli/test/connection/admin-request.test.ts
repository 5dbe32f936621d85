import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { it } from 'node:test'
import { errorIn } from '@quorate/admin/v1/client/api-client'
import { startServer } from '@quorate/testkit'
import { freePort } from '../../../../harness/ports.ts'
import { askCommand, callApi } from '../../src/connection/admin-api.ts'

it('names the TLS options when the admin port accepts only HTTPS', async () => {
  const settings = { 'admin.forceHttps': 'true' }
  await using server = await startServer({ tls: true, admin: true, settings })
  const url = new URL('/commands/snapshot', server.adminUrl.replace('https:', 'http:'))
  const answer = await askCommand({ url, credentials: {}, timeoutMs: 60_000 })
  assert.match(errorIn(answer) ?? '', /only HTTPS\. Pass --tls-ca/)
})

it('reports an unknown outcome only for a change that was sent', async () => {
  await using server = createServer(({ url, socket }, response) =>
    url === '/proxy' ? response.writeHead(504).end() : socket.destroy(),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const [path, request, code] of [
    ['/', { method: 'POST' }, 'OUTCOME_UNKNOWN'],
    ['/proxy', { method: 'DELETE' }, 'OUTCOME_UNKNOWN'],
    ['/', {}, 'SERVER_UNREACHABLE'],
    [origin.replace('http', 'https'), { method: 'POST' }, 'SERVER_UNREACHABLE'],
    [`http://127.0.0.1:${await freePort()}`, { method: 'POST' }, 'SERVER_UNREACHABLE'],
  ] as const) {
    const url = new URL(path, origin)
    await assert.rejects(askCommand({ url, credentials: {}, timeoutMs: 60_000, ...request }), {
      code,
    })
  }
})

it('adds advice if another HTTP service or Apache ZooKeeper answers', async () => {
  await using server = createServer(({ url }, response) =>
    url === '/v1/limits' ? response.end('{"ok":true}') : response.writeHead(404).end('<html>'),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/commands`)
  const target = { url, credentials: {}, timeoutMs: 60_000 }
  const code = 'ADMIN_REQUEST_UNSUPPORTED'
  await assert.rejects(callApi(target, 'GET /v1/limits'), { code, message: /Check that --server/ })
  await assert.rejects(callApi(target, 'GET /v1/drain'), { code, message: /Apache ZooKeeper/ })
})
