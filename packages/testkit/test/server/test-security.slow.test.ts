import assert from 'node:assert/strict'
import { it } from 'node:test'
import { startEnsemble, startServer } from '../../src/index.ts'

const sasl = { username: 'alice', password: 'a "quoted" \\ secret' }
const saslUsers = { [sasl.username]: sasl.password }

it('a secured server identifies its clients, also after a restart', async () => {
  await using server = await startServer({ tls: true, saslUsers })
  assert.match(JSON.stringify(await (await server.client()).whoAmI()), /CN=client/)
  await server.restart()
  const zk = await server.client({ tls: await server.certificate('CN=app,O=Example'), sasl })
  const identities = JSON.stringify(await zk.whoAmI())
  assert.match(identities, /CN=app,O=Example/)
  assert.match(identities, /alice/)
  await assert.rejects(server.client({ sasl: { ...sasl, password: 'wrong' } }), {
    code: 'AuthFailed',
  })
})

it('expires a session on a server that requires TLS and SASL', async () => {
  const settings = { sessionRequireClientSASLAuth: 'true' }
  await using server = await startServer({ tls: true, saslUsers, settings })
  const owner = await server.client({ sasl })
  const other = await server.client({ sasl })
  await owner.create('/mine', '', { ephemeral: true })
  await server.expire(owner)
  assert.ok(!(await other.exists('/mine')))
})

it('issues no certificate without TLS', async () => {
  await using server = await startServer()
  await assert.rejects(server.certificate(), /tls: true/)
})

it('a secured ensemble can be silenced and partitioned', async () => {
  await using ensemble = await startEnsemble(3, {
    tls: true,
    saslUsers,
    settings: { syncLimit: 10 },
  })
  await ensemble.silence(await ensemble.leader())
  const leader = await ensemble.leader()
  await (await leader.client({ sasl })).create('/written', 'yes')
  await ensemble.heal()
  await ensemble.partition([leader])
  assert.equal(await (await (await ensemble.leader()).client()).get('/written'), 'yes')
})
