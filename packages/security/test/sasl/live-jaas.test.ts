import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { digestMd5Client } from '../../src/sasl/digest-md5.ts'
import { jaasSection, parseJaas } from '../../src/sasl/jaas.ts'
import { LiveJaas } from '../../src/sasl/live-jaas.ts'
import { openSaslServer } from '../../src/sasl/server-login.ts'
import { clientService } from '../../src/sasl/user-sasl.ts'

const text = `Client { a.Digest required username="app" password="walnut"; };
Server { a.Digest required user_app="walnut" user_other="hazel"; };`

async function open() {
  const live = new LiveJaas(parseJaas(text, 'jaas.conf'))
  const { kerberos } = resolveConfig({ file: undefined }).config
  const options = { ...clientService, kerberos, live, identityOf: (user: string) => user }
  return { live, newServer: await openSaslServer(jaasSection(live.file, 'Server'), options) }
}

it('refuses the previous password in an exchange that began before the reload', async () => {
  const { live, newServer } = await open()
  const server = newServer()
  const client = digestMd5Client(jaasSection(live.file, 'Client'), clientService)()
  const response = await client.evaluate(server.evaluate(new Uint8Array()).token!)
  const { changes } = live.plan(Buffer.from(text.replaceAll('walnut', 'pecan')))
  assert.deepEqual(
    changes.map(({ apply }) => apply!()),
    [['app']],
  )
  assert.throws(() => server.evaluate(response!), /password is wrong/)
})

it('marks a completed exchange as outdated only when its own password changes', async () => {
  const { live, newServer } = await open()
  const server = newServer()
  const client = digestMd5Client(jaasSection(live.file, 'Client'), clientService)()
  const step = server.evaluate((await client.evaluate(server.evaluate(new Uint8Array()).token!))!)
  assert.ok(step.isComplete)
  for (const password of ['hazel', 'walnut']) {
    live.plan(Buffer.from(text.replaceAll(password, 'pecan'))).changes[0].apply!()
    assert.equal(step.isOutdated!(), password === 'walnut')
  }
})

it('refuses a file that is truncated at any point, without quoting a password', async () => {
  const { live } = await open()
  for (let length = 0; length < text.length; length++)
    assert.throws(
      () => live.plan(Buffer.from(text.slice(0, length))),
      ({ message }: Error) => message.includes('jaas.conf') && !/wal|haz/.test(message),
    )
})

it('finds no change in comments, the encoding or the order of users', async () => {
  const { live } = await open()
  const other = '\ufeff// new\r\nServer { a.Digest required user_other=hazel user_app=walnut; };'
  assert.deepEqual(live.plan(Buffer.from(other, 'utf16le')).changes, [])
})
