import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { adminLogin, adminSettings } from '../../../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../../../harness/ensemble.ts'
import { until } from '../../../../harness/wait.ts'
import { PartitionOperator } from '../../../../harness/partition-operator.ts'
import { run } from '../../src/status/status-command.ts'
import { runTool } from '../tool-run.ts'

const reachIn = (json: string) => (JSON.parse(json) as { undoFromMs: number }).undoFromMs

async function reachOf(...args: readonly string[]): Promise<number> {
  return reachIn((await runTool(run, [...args, '--json', '--timeout', '30000'])).output)
}

test(
  'a server reaches as far as its worst group, and the ensemble as far as its best member',
  { timeout: 120_000 },
  async () => {
    const configuration = [
      '4lw.commands.whitelist=srvr',
      'quorate.partitions=/t/*',
      'quorate.partitions.groups=1',
      ...Object.entries(adminSettings).map((setting) => setting.join('=')),
    ]
    await using ensemble = await Ensemble.create({ ...threeServers, configuration })
    const short = ensemble.member(1)
    short.configure('quorate.history.maxSizeMb', '1')
    await ensemble.startInOrder([1, 2, 3])
    await using operator = new PartitionOperator(ensemble.connectString)
    await operator.untilSettled()
    await using zk = new ZooKeeper(short.address)
    await operator.place(await zk.create('/t/a', '', { createParents: true }), 1)
    const startMs = Date.now()
    for (let i = 0; i < 100; i++) await zk.set('/t/a', 'x'.repeat(30_000))
    await until(async () => (await reachOf(short.address, '--no-discover')) > startMs)

    const best = await reachOf(short.address)
    assert.ok(best > 0 && best < startMs)
    const [origin] = await short.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
    const headers = { authorization: `digest ${adminLogin}` }
    await until(
      async () =>
        reachIn(await (await fetch(`${origin}/v1/ensemble`, { headers })).text()) === best,
    )
  },
)
