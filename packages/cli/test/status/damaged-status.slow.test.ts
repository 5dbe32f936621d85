import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startAdmin } from '@quorate/admin/start-admin'
import { until } from '../../../../harness/wait.ts'
import { type Answer, send } from '../../../admin/test/admin-fixture.ts'
import { startEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { run as status } from '../../src/status/status-command.ts'
import { runTool } from '../tool-run.ts'

test('all reports name a damaged server that the ensemble waits for', async (t) => {
  const settings =
    'admin.serverAddress=127.0.0.1\nadmin.serverPort=0\nquorate.admin.requestsPerSecond=0'
  const { ensemble } = await startEnsemble(t, settings)
  const good = 1
  const damaged = 2
  const absent = 3
  const statusOf = async (...ids: readonly number[]): Promise<string> =>
    (await runTool(status, [ids.map((id) => `127.0.0.1:${ensemble.port(id)}`).join()])).output
  const get = async (id: number, path: string): Promise<Answer> => {
    const admin = await startAdmin({
      config: ensemble.config(id),
      settings: [],
      log: ensemble.log(id),
    })
    admin.attach(ensemble.server(id))
    return await send(`${admin.url}${path}`).finally(() => admin.stop())
  }
  const damage = async (): Promise<void> => {
    await ensemble.stop(damaged)
    writeFileSync(join(ensemble.directory(damaged), 'version-2', 'acceptedEpoch'), 'garbage')
    await ensemble.start(damaged)
  }
  await ensemble.assertReplicates('/a')
  await ensemble.stop(absent)
  await damage()

  const explanation = /No quorum.*data of server 2 is damaged.*quorum of undamaged voters/s
  assert.match(await statusOf(damaged), explanation)
  await until(async () => explanation.test(await statusOf(good)))
  assert.equal((await get(damaged, '/livez')).status, 200)
  assert.equal((await get(damaged, '/readyz')).json['code'], 'DAMAGED')
  assert.equal((await get(good, '/readyz')).json['code'], 'NO_QUORUM')
  assert.match((await get(damaged, '/metrics')).text, /^quorate_data_problems{state="damaged"} 1/m)
  assert.match((await get(good, '/metrics')).text, /^quorate_data_problems{state="damaged"} 0/m)
  await until(async () =>
    /"DAMAGED".*server 2 is damaged/.test((await get(good, '/v1/ensemble')).text),
  )

  await ensemble.start(absent)
  await until(async () => (await statusOf(...ensemble.ids)).includes('Healthy: 3 of 3'))
  await damage()
  await until(async () =>
    /Healthy.*2 has been repaired 2 times/s.test(await statusOf(...ensemble.ids)),
  )
  assert.match((await get(damaged, '/metrics')).text, /^quorate_data_repairs 2/m)
})
