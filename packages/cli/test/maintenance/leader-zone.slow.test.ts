/** `quorate.leaderZone` with real processes, whose data groups run on threads of their own. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { adminRequest, adminSettings } from '../../../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../../../harness/ensemble.ts'
import { until } from '../../../../harness/wait.ts'
import { BusyClients } from '../../../server/test/features/maintenance/busy-clients.ts'
import { run as status } from '../../src/status/status-command.ts'
import { runTool } from '../tool-run.ts'

const configuration = [
  ...Object.entries(adminSettings).map((entry) => entry.join('=')),
  'tickTime=200',
  'initLimit=200',
  'syncLimit=200',
  'quorate.silentLeaderLimit=150',
  'quorate.leaderZone=a',
  'quorate.partitions=/t/*',
  'quorate.partitions.groups=2',
  'quorate.partitions.balanceIntervalMs=200',
]

it(
  'moves all leaders unnoticed, and yields to an administrator',
  { timeout: 240_000 },
  async (t) => {
    await using ensemble = await Ensemble.create({ ...threeServers, configuration })
    const [preferred, second, third] = ensemble.members
    const wait = { timeoutMs: 90_000, explain: () => ensemble.logTails() }
    const count = (pattern: RegExp): number =>
      (second.log() + third.log()).match(pattern)?.length ?? 0
    preferred.configure('quorate.zone', 'a')
    await ensemble.startInOrder([2, 3])
    const clients = await BusyClients.start(t, [second.port, third.port], ['/t', '/t/a', '/t/b'])

    await adminRequest(preferred, '/v1/drain', { force: true })
    await until(() => count(/LEADER_ZONE_WAITING.*draining/g) >= 3, wait)
    await adminRequest(preferred, '/v1/drain', {}, 'DELETE')
    const from = preferred.log().length
    await until(
      () =>
        (preferred
          .log()
          .slice(from)
          .match(/TERM_STARTED.*leading/g)?.length ?? 0) >= 3,
      wait,
    )
    await preferred.awaitServing('leader')
    await clients.progress()
    assert.ok(count(/LEADER_ZONE_TRANSFER/g) > 0)
    const { output } = await runTool(status, [ensemble.connectString])
    assert.match(output, /Preferred leader: server 1 in zone a/)

    await adminRequest(third, '/v1/leader/transfer', { to: 2 })
    await until(() => count(/LEADER_ZONE_WAITING.*administrator/g) > 0, wait)
    await second.awaitServing('leader')
    await clients.finish()
  },
)

it('spreads the leaders if no voter is in the zone', { timeout: 240_000 }, async () => {
  await using ensemble = await Ensemble.create({ ...threeServers, configuration })
  const [first] = ensemble.members
  await ensemble.startInOrder([2, 3])
  const wait = { timeoutMs: 90_000, explain: () => ensemble.logTails() }
  await until(() => (first.log().match(/TERM_STARTED/g)?.length ?? 0) >= 3, wait)

  await adminRequest(first, '/v1/drain', { force: true })
  await until(() => first.log().includes('DRAIN_COMPLETED'), wait)
  const from = first.log().length
  await adminRequest(first, '/v1/drain', {}, 'DELETE')

  await until(() => /TERM_STARTED.*leading/.test(first.log().slice(from)), wait)
})
