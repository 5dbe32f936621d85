import assert from 'node:assert/strict'
import { it } from 'node:test'
import { startServer } from '@quorate/testkit'
import { ask, errorIn } from '../../src/connection/admin-request.ts'

it('names the TLS options when the admin port accepts only HTTPS', async () => {
  const settings = { 'admin.forceHttps': 'true' }
  await using server = await startServer({ tls: true, admin: true, settings })
  const url = new URL('/commands/snapshot', server.adminUrl.replace('https:', 'http:'))
  const answer = await ask({ url, credentials: {}, timeoutMs: 60_000 })
  assert.match(errorIn(answer) ?? '', /only HTTPS\. Pass --tls-ca/)
})
