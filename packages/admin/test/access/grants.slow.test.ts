/** Users and grants on the admin port of a follower, with each engine, storage mode and kind of login. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import { GrantChecks, grants, settings } from './grant-checks.ts'
import { rulesByRoute, secret, unit } from './route-rules.ts'

const partitions = { 'quorate.partitions': '/apps/*', 'quorate.partitions.groups': 2 }

for (const mode of [
  { consensus: 'zab', storage: 'memory', tls: false, isPartitioned: true },
  { consensus: 'raft', storage: 'rocksdb', tls: true, isPartitioned: true },
  { consensus: 'paxos', storage: 'rocksdb', tls: false, isPartitioned: false },
] as const)
  it(`grants hold with ${JSON.stringify(mode)}`, { timeout: 180_000 }, async (t) => {
    const { isPartitioned, ...options } = mode
    await using ensemble = await startEnsemble(3, {
      ...options,
      admin: true,
      settings: {
        ...settings,
        ...(isPartitioned && partitions),
        'admin.forceHttps': String(mode.tls),
      },
    })
    const leader = await ensemble.leader()
    const member = ensemble.members.find((one) => one !== leader)!
    const checks = new GrantChecks(member)
    const { callers } = checks
    if (mode.tls) {
      callers.other = await ensemble.certificate('other')
      callers.owner = await ensemble.certificate('owner')
      callers.anonymous = { ca: callers.owner.ca }
      Object.assign(callers.administrator, callers.owner)
    }
    await checks.plant()
    await t.test('every route has a rule', () => checks.checkRulesAreComplete())
    for (const [route, { needsPartitions }] of Object.entries(rulesByRoute))
      if (isPartitioned || needsPartitions !== true)
        await t.test(route, () => checks.checkRoute(route))
    await t.test('the stored rules stay hidden', () => checks.checkRulesStayHidden())
    await t.test('the checked user is shown', () => checks.checkUserIsShown())
    await t.test('streams end', () => checks.checkStreamsEnd())
    if (isPartitioned)
      await t.test('only granted units are listed', async () => {
        await checks.store({ grants: grants.filter(({ path }) => path !== unit) })
        const text = await checks.ask('owner', 'GET /v1/partitions/units')
        assert.ok(text.includes('orders') && !text.includes(secret), text)
      })
    await t.test('no revocation locks out the administrator', async () => {
      await checks.store({ revocations: ['user:super', 'x509:CN=owner'] })
      assert.match(await checks.ask('administrator', 'GET /v1/node?path=/'), /^200 /)
    })
    await t.test('a member that restarts without a quorum trusts no user', async () => {
      await Promise.all(ensemble.members.map((one) => one.kill()))
      await member.start()
      assert.match(await checks.ask('other', 'GET /v1/whoami'), /^503 /)
      assert.ok(!(await checks.ask('anonymous', 'GET /v1/sessions/:id')).includes(secret))
      assert.match(await checks.ask('administrator', 'GET /v1/sessions/:id'), /^200 /)
    })
  })
