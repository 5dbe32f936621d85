import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveLines } from './config-fixture.ts'

function resolve(...lines: readonly string[]) {
  const { config, notices } = resolveLines(lines.join('\n'))
  return { admin: config.admin, codes: notices.map(({ code }) => code) }
}

it('the admin server defaults to 127.0.0.1:8080, and remembers whether its port was set', () => {
  const { address, port, isPortConfigured, commandUrl } = resolve().admin!
  assert.deepEqual(
    [address, port, isPortConfigured, commandUrl],
    ['127.0.0.1', 8080, false, '/commands'],
  )
  assert.equal(resolve('admin.serverPort=8080').admin!.isPortConfigured, true)
  assert.equal(resolve('admin.enableServer=false', 'admin.forceHttps=true').admin, undefined)
})

it('admin values are normalized, or refused with their key', () => {
  assert.equal(resolve('admin.commandURL=zk/commands/').admin!.commandUrl, '/zk/commands')
  assert.equal(resolve('admin.serverAddress=[::1]').admin!.address, '::1')
  assert.deepEqual(
    [...resolve('quorate.admin.memberUrls=1=http://a:1/, 2=https://b').admin!.memberUrls],
    [
      [1, 'http://a:1'],
      [2, 'https://b'],
    ],
  )
  const invalid = [
    'admin.commandURL=/v1/x',
    'admin.commandURL=/a/*',
    'quorate.admin.allowedHosts=http://zk',
    'quorate.admin.memberUrls=1=javascript:x',
  ]
  for (const line of invalid)
    assert.throws(() => resolve(line), {
      code: 'CONFIG_VALUE_INVALID',
      message: /zoo\.cfg.*admin\./,
    })
})

it('HTTPS prefers the quorum stores, also on a standalone server', () => {
  const https = 'admin.forceHttps=true'
  const quorum = 'ssl.quorum.keyStore.location=/q.pem'
  const client = 'ssl.keyStore.location=/c.pem'
  const storeOf = (...lines: string[]) =>
    resolve(https, ...lines).admin!.https!.tls.keyStore.location
  assert.equal(storeOf(quorum, client), '/q.pem')
  assert.equal(storeOf(client), '/c.pem')
  assert.equal(storeOf(quorum, client, 'quorate.admin.keyStores=client'), '/c.pem')
  for (const store of [quorum, client]) assert.deepEqual(resolve(https, store).codes, [])
  assert.throws(() => resolve(https), { code: 'CONFIG_KEY_MISSING' })
  assert.throws(() => resolve(https, client, 'admin.needClientAuth=true'), /trustStore/)
})

it('needClientAuth warns while plain HTTP is accepted', () => {
  assert.deepEqual(resolve('admin.needClientAuth=true').codes, ['CONFIG_SAFETY_LOWERED'])
})
