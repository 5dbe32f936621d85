import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { describe, it } from 'node:test'
import type { AdminConfig } from '@quorate/config/admin/admin-config'
import { resolveConfig } from '@quorate/config/server-config'
import type { LogLine } from '@quorate/server/logging/server-log'
import { startEnsemble, startServer } from '@quorate/testkit'
import { connectionsPerAddressMax } from '../../src/listener/lazy-listener.ts'
import { startAdmin } from '../../src/start-admin.ts'
import { send, startAdminServer } from '../admin-fixture.ts'
import { until } from '../../../../harness/wait.ts'

const limits = { timeout: 60_000 }

/** An admin server whose server has not started. */
async function startWithoutServer(changes: Partial<AdminConfig> = {}) {
  const { config } = resolveConfig({ file: undefined })
  const lines: LogLine[] = []
  const admin = await startAdmin({
    config: { ...config, admin: { ...config.admin!, port: 0, ...changes } },
    log: { write: (line) => void lines.push(line) },
  })
  return { ...admin, lines, [Symbol.asyncDispose]: () => admin.stop() }
}

async function untilNotReady(url: string, code: string): Promise<void> {
  await until(async () => (await send(`${url}/readyz`)).json['code'] === code)
  assert.equal((await send(`${url}/readyz`)).status, 503)
  assert.equal((await send(`${url}/livez`)).status, 200)
}

describe('the admin port', limits, () => {
  it('warns if the default port is taken, and fails if a configured one is', async () => {
    await using first = await startWithoutServer()
    await using second = await startWithoutServer({ port: first.port!, isPortConfigured: false })
    assert.equal(second.url, undefined)
    assert.deepEqual(
      second.lines.map(({ level, code }) => [level, code]),
      [['warn', 'ADMIN_PORT_TAKEN']],
    )
    await assert.rejects(startWithoutServer({ port: first.port!, isPortConfigured: true }), {
      code: 'ADMIN_PORT_UNAVAILABLE',
      exitCode: 4,
    })
  })

  it('is opened by the test kit only on request, and keeps its number across restarts', async () => {
    await using plain = await startServer()
    assert.throws(() => plain.adminUrl, /admin: true/)
    await using server = await startAdminServer()
    const url = server.adminUrl
    await server.kill()
    await server.start()
    assert.deepEqual((await send(`${url}/readyz`)).json, { ready: true, mode: 'standalone' })
  })

  it('sends errors as JSON with a code, under a content security policy', async () => {
    await using server = await startAdminServer({ 'jute.maxbuffer': 4_096 })
    const headers = { 'content-type': 'application/json' }
    const requests = [
      ['/absent', {}, 404, 'NOT_FOUND'],
      ['/assets/..%2f..%2fpackage.json', {}, 404, 'NOT_FOUND'],
      ['/%zz', {}, 400, 'INVALID_REQUEST'],
      ['/absent', { method: 'POST', headers, body: '{' }, 400, 'INVALID_REQUEST'],
      [
        '/absent',
        { method: 'POST', headers: { ...headers, 'content-length': 1e6 } },
        413,
        'BODY_TOO_LARGE',
      ],
    ] as const
    for (const [path, options, status, code] of requests) {
      const answer = await send(server.adminUrl + path, options)
      assert.deepEqual([answer.status, answer.json['code']], [status, code], path)
      assert.match(String(answer.headers['content-security-policy']), /^default-src 'none'/)
    }
  })

  it('limits the rate of requests, except for probes', async () => {
    await using admin = await startWithoutServer({ requestsPerSecond: 1 })
    let answer = await send(`${admin.url}/absent`)
    while (answer.status === 404) answer = await send(`${admin.url}/absent`)
    assert.deepEqual(
      [answer.json['code'], answer.headers['retry-after']],
      ['TOO_MANY_REQUESTS', '1'],
    )
    assert.equal((await send(`${admin.url}/livez`)).status, 200)
  })

  it('limits the connections of an address, and closes them all when it stops', async () => {
    await using admin = await startWithoutServer()
    const closings = Array.from({ length: connectionsPerAddressMax + 1 }, () => {
      const socket = connect(admin.port!, '127.0.0.1').on('error', () => {})
      return new Promise((resolve) => socket.resume().on('close', resolve))
    })
    await Promise.race(closings)
    assert.equal(admin.lines.at(-1)?.code, 'ADMIN_CONNECTION_REFUSED')
    await admin.stop()
    await Promise.all(closings)
  })

  it('closes an idle connection', async () => {
    await using admin = await startWithoutServer({ idleTimeoutMs: 20 })
    const socket = connect(admin.port!, '127.0.0.1').resume()
    assert.deepEqual(await once(socket, 'close'), [false])
  })
})

describe('/readyz', limits, () => {
  it('reports that the data is loading', async () => {
    await using admin = await startWithoutServer()
    await untilNotReady(admin.url!, 'STARTING')
  })

  it('follows the quorum', async () => {
    await using ensemble = await startEnsemble(2, { admin: true })
    const [first, second] = ensemble.members
    const headers = { host: 'probe.example' }
    assert.equal((await send(`${first.adminUrl}/readyz?x`, { headers })).status, 200)
    await second.kill()
    await untilNotReady(first.adminUrl, 'NO_QUORUM')
  })

  it('follows a server that is rebuilt on a full disk', async () => {
    await using server = await startAdminServer()
    const zk = await server.client()
    server.failDisk('ENOSPC')
    zk.create('/lost', '').catch(() => {})
    await untilNotReady(server.adminUrl, 'READ_ONLY')
  })
})
