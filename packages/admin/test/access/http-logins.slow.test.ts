import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { loginBurst, loginIntervalMs } from '../../../replica/src/access/login-throttle.ts'
import { administrator, send, startAdminServer } from '../admin-fixture.ts'

test('guesses on both ports share a throttle, are counted and audited, and let the administrator in', async (t) => {
  const file = join(scratchDirectory('logins'), 'audit.log')
  await using server = await startAdminServer({
    '4lw.commands.whitelist': 'srvr',
    'audit.enable': 'true',
    'quorate.audit.file': file,
  })
  const url = `${server.adminUrl}/commands/dump`
  const tryLogin = async (login: string) =>
    (await send(url, { headers: { authorization: `digest ${login}` } })).status
  const agent = new Agent({ keepAlive: true })
  t.after(() => agent.destroy())
  await send(url, { agent, headers: administrator })

  const startMs = performance.now()
  {
    await using zk = new ZooKeeper(server.connectString)
    for (let i = 0; i < loginBurst; i++) await zk.addAuth('digest', `super:hunter${i}`)
  }
  let answerCount = 0
  const guesses = Array.from({ length: 20 }, (_, i) =>
    tryLogin(`super:hunter-${i}`).finally(() => answerCount++),
  )
  await Promise.race(guesses)
  assert.equal((await send(url, { agent, headers: administrator })).status, 200)
  assert.ok(answerCount < guesses.length, 'a connection that has logged in does not wait')
  assert.equal((await send(url, { headers: administrator })).status, 200)
  assert.deepEqual(new Set(await Promise.all(guesses)), new Set([403]))
  assert.ok(performance.now() - startMs > 19 * loginIntervalMs)

  const repeatMs = performance.now()
  assert.equal(await tryLogin('super:hunter0'), 403)
  assert.ok(performance.now() - repeatMs > 900)
  await tryLogin('hunter:super')
  const metrics = await send(`${server.adminUrl}/metrics`)
  assert.match(metrics.text, /^quorate_access_failed_logins_total 31$/m)
  await server.stop()
  const text = readFileSync(file, 'utf8').replaceAll('\t', ' ')
  assert.doesNotMatch(text, /hunter/)
  assert.deepEqual(text.match(/(?<=user=super,127\.0\.0\.1 ip=127\.0\.0\.1 operation=login ).*/g), [
    'scheme=digest result=failure',
    'scheme=http result=failure',
    'scheme=digest result=failure count=9',
    'scheme=http result=failure count=20',
  ])
})
