import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import * as fc from 'fast-check'
import { isAllowedHost, isCrossSite } from '../../src/access/browser-guards.ts'
import { parseAuthorization } from '../../src/access/credentials.ts'
import { RateLimiter } from '../../src/access/rate-limiter.ts'
import { HttpError } from '../../src/http-error.ts'
import { administrator, administratorLogin } from '../admin-fixture.ts'
import { guardedServer } from './guarded-server.ts'

const user = { authorization: 'digest bob:secret' }
const needsLogin = '401 AUTHENTICATION_REQUIRED'
const needsAdministrator = '403 ADMINISTRATOR_REQUIRED'
const basic = (login: string): string => `Basic ${Buffer.from(login).toString('base64')}`

describe('authorization', () => {
  it('makes only the superuser an administrator, even with skipACL', async () => {
    const ask = guardedServer({ skipACL: 'yes' })
    assert.equal(await ask('GET /user'), 'ok')
    for (const line of ['GET /administrator', 'GET /paths']) {
      assert.equal(await ask(line), needsLogin)
      for (const authorization of ['ip', 'digest super:wrong', user.authorization])
        assert.equal(await ask(line, { authorization }), needsAdministrator)
      assert.equal(await ask(line, administrator), 'ok')
      assert.equal(await ask(line, { authorization: basic(administratorLogin) }), 'ok')
    }
  })

  it('reads passwords as UTF-8, with blanks and colons', async () => {
    const login = 'süper:pä ss:€'
    const ask = guardedServer({ 'DigestAuthenticationProvider.superDigest': digestId(login) })
    for (const authorization of [basic(login), `digest ${Buffer.from(login).toString('latin1')}`])
      assert.equal(await ask('GET /administrator', { authorization }), 'ok')
  })

  it('applies enforce.auth to everything but public routes', async () => {
    const ask = guardedServer({
      'enforce.auth.enabled': 'true',
      'enforce.auth.schemes': 'digest',
      '4lw.commands.whitelist': 'dump',
    })
    assert.equal(await ask('GET /public'), 'ok')
    for (const line of ['GET /user', 'GET /paths', 'POST /write']) {
      assert.equal(await ask(line), needsLogin)
      assert.equal(await ask(line, user), 'ok')
    }
  })

  it('refuses changes in read-only mode, also from an administrator', async () => {
    const ask = guardedServer({ 'quorate.admin.readOnly': 'true' })
    for (const line of ['POST /write', 'GET /reset'])
      assert.equal(await ask(line, administrator), '403 ADMIN_READ_ONLY')
    for (const line of ['POST /watch', 'GET /user']) assert.equal(await ask(line), 'ok')
  })

  it('refuses schemes that are unknown, disabled or not backed by a certificate', async () => {
    const ask = guardedServer({ 'DigestAuthenticationProvider.enabled': 'false' })
    for (const authorization of ['Bearer x', 'x509', 'super', '', administrator.authorization])
      assert.equal(await ask('GET /user', { authorization }), '401 AUTHENTICATION_FAILED')
  })

  it('trusts X-Forwarded-For only if configured', async () => {
    const headers = { 'x-forwarded-for': '192.0.2.7, 192.0.2.1' }
    assert.equal(await guardedServer()('GET /address', headers), '127.0.0.1')
    const ask = guardedServer({ 'IPAuthenticationProvider.usexforwardedfor': 'true' })
    assert.equal(await ask('GET /address', headers), '192.0.2.7')
    assert.equal(await ask('GET /address'), '127.0.0.1')
    assert.equal(await ask('GET /address', { 'x-forwarded-for': 'unknown' }), '400 INVALID_REQUEST')
  })
})

describe('browser guards', () => {
  const ask = guardedServer({ 'quorate.admin.allowedHosts': 'ZK.example.com, *.ops.example' })

  it('admit addresses, service names and configured names', async () => {
    const known = [
      '192.0.2.1:8080',
      '[::1]:8080',
      'zk-0',
      'zk.prod.svc',
      'zk.prod.svc.cluster.local.',
    ]
    for (const host of [...known, 'zk.example.com:443', 'a.b.ops.example'])
      assert.equal(await ask('GET /user', { host }), 'ok', host)
    for (const host of [
      'other.example',
      '127.0.0.1.example',
      'devops.example',
      'example.',
      '[x]',
    ]) {
      assert.equal(await ask('GET /user', { host }), '403 HOST_NOT_ALLOWED', host)
      assert.equal(await ask('GET /public', { host }), 'ok', host)
    }
  })

  it('refuse requests from other sites and from other ports', async () => {
    const host = '192.0.2.1:8080'
    const foreign = [
      { 'sec-fetch-site': 'cross-site' },
      { 'sec-fetch-site': 'same-site' },
      { origin: 'http://192.0.2.1:8081' },
      { origin: 'null' },
      { referer: 'http://other.example/' },
    ]
    for (const headers of foreign)
      assert.equal(await ask('POST /write', { host, ...headers }), '403 CROSS_SITE_REQUEST')
    const behindProxy = { 'sec-fetch-site': 'same-origin', origin: 'https://proxy.example' }
    for (const headers of [{}, { origin: `http://${host}` }, behindProxy])
      assert.equal(await ask('POST /write', { host, ...headers }), 'ok')
  })

  it('refuse a changing GET from a browser that does not name its source', async () => {
    const browser = { 'user-agent': 'Mozilla/5.0' }
    assert.equal(await ask('GET /reset', browser), '403 CROSS_SITE_REQUEST')
    assert.equal(await ask('GET /reset', { ...browser, authorization: 'ip' }), 'ok')
    assert.equal(await ask('GET /reset', { 'user-agent': 'curl/8' }), 'ok')
  })

  it('handle any header text', () => {
    const start = fc.constantFrom('', 'digest ', 'Basic ', 'http://', '[')
    const property = fc.property(start, fc.string({ unit: 'binary' }), (prefix, rest) => {
      const text = prefix + rest
      assert.equal(typeof isAllowedHost(text, ['*.svc']), 'boolean')
      assert.equal(isCrossSite({ origin: text, host: 'zk.invalid:1' }), true)
      try {
        assert.ok(parseAuthorization(text, { digest: true, x509: true })?.includes(':') ?? true)
      } catch (error) {
        assert.ok(error instanceof HttpError && error.status === 401)
      }
    })
    fc.assert(property, { seed: 1 })
  })
})

describe('rate limits', () => {
  it('refill per address, up to the burst', () => {
    const limiter = new RateLimiter(10, 2)
    const takeThree = (atMs: number) => [1, 2, 3].map(() => limiter.take('a', atMs))
    assert.deepEqual(takeThree(0), [true, true, false])
    assert.equal(limiter.take('b', 0), true)
    assert.deepEqual(takeThree(100), [true, false, false])
    assert.deepEqual(takeThree(60_000), [true, true, false])
  })
})
