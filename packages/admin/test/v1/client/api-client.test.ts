import assert from 'node:assert/strict'
import { it } from 'node:test'
import { asDryRun } from '../../../src/v1/client/access-change.ts'
import {
  callRoute,
  type HttpRequest,
  openRoute,
  type Transport,
} from '../../../src/v1/client/api-client.ts'
import { routeTable } from '../../../src/v1/contract/route-table.ts'
import { routesBuiltBy } from '../../access/route-table.ts'
import { send, startAdminServer } from '../../admin-fixture.ts'

function replying(status: number, body: string): Transport & { readonly sent: HttpRequest[] } {
  const sent: HttpRequest[] = []
  return {
    sent,
    name: 'zk1',
    async send(request) {
      sent.push(request)
      return { status, text: async () => body }
    },
    failureOf: () => assert.fail('The transport has not failed.'),
  }
}

function failing(mayHaveArrived: boolean): Transport {
  return {
    name: 'zk1',
    send: () => Promise.reject(new Error('reset')),
    failureOf: () => ({ reason: 'reset', mayHaveArrived }),
  }
}

it('has exactly the routes that a server serves', async () => {
  await using server = await startAdminServer()
  const built = await routesBuiltBy(() => send(`${server.adminUrl}/v1/whoami`))
  const served = built.filter((route) => / \/v1\/(?!openapi)/.test(route))
  assert.deepEqual(served, Object.keys(routeTable).toSorted())
})

it('escapes parameters and queries, and omits undefined values', async () => {
  const transport = replying(200, '{}')
  await callRoute(transport, 'GET /v1/sessions/:id', { params: { id: 'a/b' } })
  await callRoute(transport, 'GET /v1/locks', { query: { path: '/a&b', limit: undefined } })
  const paths = transport.sent.map(({ path }) => path)
  assert.deepEqual(paths, ['/v1/sessions/a%2Fb', '/v1/locks?path=%2Fa%26b'])
})

it('sends an object as JSON, and a file as it is', async () => {
  const transport = replying(200, '{}')
  const file = new Blob(['x'])
  await callRoute(transport, 'POST /v1/drain', { body: { force: true } })
  await callRoute(transport, 'POST /v1/import', { query: { path: '/a' }, body: file })
  assert.deepEqual(
    transport.sent.map(({ body }) => body),
    [
      { type: 'application/json', content: '{"force":true}' },
      { type: 'application/octet-stream', content: file },
    ],
  )
})

it('returns nothing for a reply without content', async () => {
  const input = { params: { id: '0x1' } }
  assert.equal(await callRoute(replying(204, ''), 'DELETE /v1/sessions/:id', input), undefined)
})

it("throws a refusal with the server's code and exact message, also for a stream", async () => {
  const transport = replying(504, '{"code":"OUTCOME_UNKNOWN","message":"Run quorate ls /"}')
  const expected = { status: 504, code: 'OUTCOME_UNKNOWN', message: 'Run quorate ls /' }
  await assert.rejects(callRoute(transport, 'POST /v1/reload', {}), expected)
  await assert.rejects(openRoute(transport, 'GET /v1/export', { query: { path: '/' } }), expected)
})

it('does not mistake the answer of another service for a result', async () => {
  for (const body of ['<html>', '', 'null', '{"ok":true}'])
    await assert.rejects(callRoute(replying(200, body), 'GET /v1/limits', {}, 'limits'), {
      code: 'ADMIN_REQUEST_UNSUPPORTED',
    })
})

it('treats the error page of a proxy as a missing answer', async () => {
  for (const status of [502, 503, 504]) {
    const proxy = replying(status, '<html>')
    const unreachable = { status: 0, code: 'SERVER_UNREACHABLE' }
    await assert.rejects(callRoute(proxy, 'GET /v1/drain', {}), unreachable)
    await assert.rejects(callRoute(proxy, 'POST /v1/drain', {}), { code: 'OUTCOME_UNKNOWN' })
  }
})

it('reports an unknown outcome only for a real change that may have arrived', async () => {
  for (const change of [
    { route: 'PUT /v1/access/mode', body: { mode: 'off' } },
    { route: 'DELETE /v1/access/users', query: { name: 'a' } },
  ] as const) {
    const unknown = { code: 'OUTCOME_UNKNOWN', mayHaveApplied: true }
    const unreachable = { code: 'SERVER_UNREACHABLE', mayHaveApplied: false }
    await assert.rejects(callRoute(failing(true), change.route, change), unknown)
    await assert.rejects(callRoute(failing(false), change.route, change), unreachable)
    await assert.rejects(callRoute(failing(true), change.route, asDryRun(change)), unreachable)
  }
})
