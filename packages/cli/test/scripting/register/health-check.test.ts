import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, it, type TestContext } from 'node:test'
import { type CheckOptions, healthChanges } from '../../../src/scripting/register/health-check.ts'

async function listening(context: TestContext, listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  context.after(() => server.close().closeAllConnections())
  return { server, host: `127.0.0.1:${(server.address() as AddressInfo).port}` }
}

function changesOf(url: string, options: Partial<CheckOptions> = {}) {
  const defaults = { intervalMs: 1, timeoutMs: 60_000, failuresMax: 3, isInsecure: false }
  return healthChanges({ url: new URL(url), ...defaults, ...options }, new AbortController().signal)
}

describe('a health check', { timeout: 120_000 }, () => {
  it('changes at the first pass, after three failures in a row, and after two passes', async (context) => {
    const script = '--+--+---+-++'
    let count = 0
    const { host } = await listening(context, (_, response) =>
      response.writeHead(script[count++] === '+' ? 204 : 503).end(),
    )
    const changes: string[] = []
    for await (const problem of changesOf(`http://${host}`))
      if (changes.push(`${count}${problem === undefined ? '+' : '-'}`) === 4) break
    assert.deepEqual(changes, ['1-', '3+', '9-', '13+'])
  })

  it('sends the credentials, follows no redirect and reports no secret', async (context) => {
    const seen: unknown[] = []
    const { host } = await listening(context, ({ url, headers }, response) => {
      seen.push(url, headers.authorization)
      response.writeHead(302, { location: '/other' }).end()
    })
    const { value } = await changesOf(`http://me:secret@${host}/up?key=secret`).next()
    assert.equal(value, `The check of http://${host}/up fails (status 302).`)
    assert.deepEqual(seen, ['/up?key=secret', `Basic ${btoa('me:secret')}`])
  })

  it('fails without an answer in time', async (context) => {
    const { host } = await listening(context, () => {})
    const { value } = await changesOf(`http://${host}`, { timeoutMs: 20 }).next()
    assert.match(String(value), /no answer within 20 ms/)
  })

  it('fails if an https URL is served without TLS', async (context) => {
    const { host } = await listening(context, (_, response) => response.end())
    assert.match(String((await changesOf(`https://${host}`).next()).value), /fails/)
  })

  it('passes while a TCP port accepts connections', async (context) => {
    const { server, host } = await listening(context, () => {})
    const changes = changesOf(`tcp://${host}`)
    assert.deepEqual(await changes.next(), { done: false, value: undefined })
    server.close()
    assert.match(String((await changes.next()).value), /ECONNREFUSED/)
  })
})
