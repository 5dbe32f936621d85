/** Users and grants on the admin port of a standalone server. grants.slow.test.ts covers the other modes. */
import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { authPacket } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { fourLetterWords } from '../../../config/src/admin/words.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'
import type { WhoAmI } from '../../src/v1/contract/identity.ts'
import { administratorLogin, startAdminServer } from '../admin-fixture.ts'
import { TreeClient } from '../v1/tree/tree-client.ts'
import { GrantChecks, settings } from './grant-checks.ts'
import { rulesByRoute, rulesByWord, secret } from './route-rules.ts'

const server = await startAdminServer(settings)
after(() => server.close())
const checks = new GrantChecks(server)
await checks.plant()

it('has a rule for every route and admin command', () => checks.checkRulesAreComplete())

for (const [route, { kind, needsPartitions }] of Object.entries(rulesByRoute))
  if (needsPartitions !== true)
    it(`applies the rule "${kind}" to ${route}`, () => checks.checkRoute(route))

it('refuses the four-letter words that reveal nodes, only while grants are enforced', async () => {
  await checks.store({ mode: 'report' })
  assert.ok((await fourLetterWord(server.port, 'dump')).includes(secret))
  assert.ok((await checks.ask('other', 'GET /commands/wchp')).includes(secret))
  await checks.store()
  for (const word of fourLetterWords) {
    const text = await fourLetterWord(server.port, word === 'stmk' ? 'stmk00000000' : word)
    assert.equal(text.includes('grants are enforced'), rulesByWord[word].kind !== 'open', word)
    assert.ok(!text.includes(secret), text)
  }
})

it('shows the stored rules to nobody', () => checks.checkRulesStayHidden())
it('shows the checked user to an administrator', () => checks.checkUserIsShown())

it('names the user of an ended session', async () => {
  const zk = await server.client()
  await zk.addAuth('digest', 'other:pw')
  await zk.close()
  assert.match(await checks.ask('administrator', 'GET /v1/sessions?state=ended'), /"user:other"/)
})

it('names the revoked user of an expired session only to an administrator', async (t) => {
  t.after(() => checks.store())
  const session = await RawSession.open(server.port, { timeOut: 1_500 })
  const login = { type: 0, scheme: 'digest', auth: Buffer.from('other:pw') }
  await session.call(OpCode.auth, authPacket, login)
  const route = `GET /v1/sessions/0x${session.sessionId.toString(16)}`
  await checks.store({ revocations: ['user:other'] })
  await until(async () => (await checks.ask('owner', route)).includes('explanation'))
  for (const one of [route, 'GET /v1/sessions?state=expired']) {
    const text = await checks.ask('owner', one)
    assert.match(text, /ACCESS_REVOKED/)
    assert.doesNotMatch(text, /user:other/)
    assert.match(await checks.ask('administrator', one), /"user:other"/)
  }
})

it('checks passwords, and lists the grants of the caller', async () => {
  assert.equal(
    await new TreeClient(server, 'other:wrong').failure('GET whoami'),
    '401 AUTHENTICATION_FAILED',
  )
  const { identities, grants } = await new TreeClient(server, 'other:pw').ok<WhoAmI>('GET whoami')
  assert.deepEqual(identities.at(-1), { scheme: 'user', id: 'other' })
  assert.deepEqual(grants, [{ path: '/apps/other', allow: 'write' }])
  assert.doesNotMatch(await checks.ask('administrator', 'GET /v1/whoami'), /grants/)
})

it('does not serve a cached list to a user whose grant is below the node', async () => {
  const transaction = checks.superuser.transaction()
  for (let at = 0; at < 1_000; at++) transaction.create(`/apps/${at}`, '')
  await transaction.commit()
  const route = 'GET /v1/children?path=/apps&filter=unit'
  assert.ok((await checks.ask('administrator', route)).includes(secret))
  assert.match(await checks.ask('other', route), /^403 /)
})

it('sets a limit on a stored user without a warning', async () => {
  const limit = { kind: 'identity', subject: 'user:other', requestsPerSecond: 1_000 }
  assert.ok(
    !(
      'warning' in
      (await new TreeClient(server, administratorLogin).ok<object>('PUT limits', {}, limit))
    ),
  )
})

it('ends streams with their grant or user', () => checks.checkStreamsEnd())
