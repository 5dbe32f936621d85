import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { startEnsemble } from '@quorate/testkit'
import { administrator, send, startAdminServer } from './admin-fixture.ts'
import { until } from '../../../harness/wait.ts'

it('shed_connections closes a share of the connections for an administrator', async () => {
  await using server = await startAdminServer()
  const clients = await Promise.all(Array.from({ length: 8 }, () => server.client()))
  await Promise.all(clients.map((zk, i) => zk.create(`/c${i}`, '', { ephemeral: true })))
  const url = `${server.adminUrl}/commands/shed`
  const post = (body: string) => send(url, { method: 'POST', headers: administrator, body })

  assert.equal((await send(url, { method: 'POST', body: { percentage: 50 } })).status, 401)
  assert.equal((await send(url, { headers: administrator })).status, 405)
  for (const [body, error] of [
    ['', /^Request body is required/],
    ['{"percentage": }', /^Invalid JSON/],
    ['null', /^Missing required field: percentage/],
    ['{"percentage": 101}', /^Percentage must be between 0 and 100/],
    ['{"percentage": 0.5}', /whole number/],
  ] as const) {
    const { status, json } = await post(body)
    assert.equal(status, 400, body)
    assert.match(String(json['error']), error)
  }

  let reconnections = 0
  for (const zk of clients)
    zk.on('state', ({ state }) => void (reconnections += Number(state === 'connected')))
  assert.deepEqual((await post('{"percentage": 25}')).json, {
    connections_shed: 2,
    percentage_requested: 25,
    command: 'shed_connections',
    error: null,
  })
  await until(() => reconnections >= 2)
  for (const [i, zk] of clients.entries()) assert.ok(await zk.exists(`/c${i}`))
  assert.match(
    (await send(`${server.adminUrl}/metrics`)).text,
    /^quorate_connections_shed_total 2$/m,
  )
})

it('every member exports the wanted observers, and a steady load writes nothing', async () => {
  const settings = {
    'quorate.admin.requestsPerSecond': 0,
    'quorate.autoscale.observers': '0..2',
    'quorate.autoscale.connectionsPerServer': 2,
    'quorate.autoscale.sustainMs': 600,
    'quorate.autoscale.cooldownMs': 600,
  }
  await using ensemble = await startEnsemble(3, { admin: true, consensus: 'paxos', settings })
  const untilWanted = async (count: number): Promise<void> => {
    const line = `\nquorate_autoscale_wanted_observers ${count}\n`
    for (const { adminUrl } of ensemble.members)
      await until(async () => (await send(`${adminUrl}/metrics`)).text.includes(line))
  }
  await untilWanted(0)
  const [kept, ...others] = await Promise.all(Array.from({ length: 16 }, () => ensemble.client()))
  await Promise.all(others.map((zk) => zk.exists('/')))
  await untilWanted(2)
  await Promise.all(others.map((zk) => zk.close()))
  await untilWanted(0)
  const version = async () => (await kept.exists('/zookeeper/cluster/load'))!.version
  await until(async () => {
    const before = await version()
    // An absence can only be observed over a period. The load is sampled five times during this one.
    await delay(500)
    return (await version()) === before
  })
})
