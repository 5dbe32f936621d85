/** Transfers, drains and restarts under load, which Quorate's client must not notice. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { freePorts } from '../../../../../harness/ports.ts'
import { until } from '../../../../../harness/wait.ts'
import { PeerQuestions } from '../../../src/ensemble/peer-questions.ts'
import type { RunningServer } from '../../../src/lifecycle/running-server.ts'
import { thisMachine } from '../../../src/machine.ts'
import type { PartitionHost } from '../../../src/partitions/partition-host.ts'
import {
  createEnsemble,
  peerTlsSettings,
  type InProcessEnsemble,
} from '../../../../../harness/in-process-ensemble.ts'
import { JoinedServers } from '../../join/joined-servers.ts'
import { create, placed, untilGroupsServe } from '../../partitions/placed-units.ts'
import { jaasSetting, saslSwitches } from '../../../../security/test/peer-sasl/peer-jaas.ts'
import { untilClosed } from '../../server-fixture.ts'
import { BusyClients } from './busy-clients.ts'

/** Its groups run on the main thread, which spares each of them the time to compile the sources. */
const unthreaded = { ...thisMachine }
const paths = ['/t/a', '/t/b', '/t/c']
const partitioned = [
  'quorate.partitions=/t/*',
  'quorate.partitions.groups=2',
  'quorate.partitions.balanceIntervalMs=100',
]

const statusAt = ({ parts }: RunningServer) => parts!.views.autopilot.autopilot!.status()

async function start(t: TestContext, lines: readonly string[]) {
  const patient = [
    'tickTime=500',
    'quorate.silentLeaderLimit=30',
    'maxSessionTimeout=30000',
    'quorate.drainTimeout=60000',
  ]
  const ensemble = await createEnsemble(t, [...patient, ...lines].join('\n'))
  const ports = await freePorts(3)
  for (const id of ensemble.ids) {
    ensemble.configure(id, { clientPort: String(ports[id - 1]) })
    await ensemble.start(id, unthreaded)
  }
  await untilHealthy(ensemble)
  await create(ensemble.server(1), '/t')
  return { ensemble, ports }
}

async function untilHealthy(ensemble: InProcessEnsemble): Promise<void> {
  const healths = ensemble.ids.map((id) => ensemble.server(id).parts!.core.inspection.health)
  await until(
    () =>
      healths.every(({ notReady }) => notReady === undefined) &&
      healths.some(({ failureTolerance }) => failureTolerance === 1),
  )
}

async function restartEach(ensemble: InProcessEnsemble, clients: BusyClients): Promise<void> {
  const leader = await ensemble.leader()
  for (const id of [leader, ...ensemble.ids.filter((each) => each !== leader)]) {
    const { maintenance } = ensemble.server(id).parts!.views
    await maintenance.drainForStop()
    assert.deepEqual([maintenance.status.clientCount, maintenance.status.ledGroups], [0, []])
    await ensemble.stop(id)
    await clients.progress()
    await ensemble.start(id, unthreaded)
    await untilHealthy(ensemble)
  }
  await clients.finish()
}

describe('a rolling restart', { timeout: 180_000 }, () => {
  for (const engine of consensusNames)
    it(`and a transfer to each voter go unnoticed with ${engine}`, async (t) => {
      const { ensemble, ports } = await start(t, [`quorate.consensus=${engine}`])
      const clients = await BusyClients.start(t, ports, paths)
      for (const to of ensemble.ids) {
        await ensemble.server(1).parts!.views.maintenance.transferLeadership({ to })
        await untilHealthy(ensemble)
        assert.equal(await ensemble.leader(), to)
      }
      await restartEach(ensemble, clients)
    })

  it('goes unnoticed with TLS and SASL between the members', async (t) => {
    const { stores } = await peerTlsSettings()
    const { ensemble, ports } = await start(t, [
      'sslQuorum=true',
      stores,
      jaasSetting(),
      ...saslSwitches,
    ])
    const leader = await ensemble.leader()
    const { maintenance } = ensemble.server((leader % 3) + 1).parts!.views
    assert.equal((await maintenance.transferLeadership({ to: leader })).to, leader)
    await restartEach(ensemble, await BusyClients.start(t, ports, paths))
  })

  it('goes unnoticed in a partitioned ensemble', async (t) => {
    const { ensemble, ports } = await start(t, partitioned)
    await untilGroupsServe(ensemble.server(1), 2)
    const clients = await BusyClients.start(t, ports, paths)
    await placed(ensemble.server(1), paths)
    await restartEach(ensemble, clients)
  })
})

describe('in a partitioned ensemble', { timeout: 180_000 }, () => {
  it('a stopping server hands over no group that needs its vote', async (t) => {
    const { ensemble } = await start(t, partitioned)
    await untilGroupsServe(ensemble.server(1), 2)
    await untilHealthy(ensemble)
    await ensemble.stop(((await ensemble.leader()) % 3) + 1)
    const leader = await ensemble.leader()
    const { core, views } = ensemble.server(leader).parts!
    const { inspection } = core
    const { maintenance } = views
    await until(() => inspection.health.failureTolerance === 0)
    await maintenance.drainForStop()
    assert.ok(!ensemble.log(leader).lines.some(({ code }) => code === 'TRANSFER_STARTED'))
  })

  it('the balancer gives a drained server no leadership until the drain is undone', async (t) => {
    const { ensemble } = await start(t, partitioned)
    await untilGroupsServe(ensemble.server(1), 2)
    await untilHealthy(ensemble)
    const leader = await ensemble.leader()
    const drained = ensemble.ids.find((id) => id !== leader)!
    const { maintenance } = ensemble.server(drained).parts!.views
    const asked = t.mock.method(PeerQuestions.prototype, 'ask')
    const questionCount = (): number =>
      asked.mock.calls.filter(({ arguments: [serverId] }) => serverId === drained).length
    const log = ensemble.log(drained)
    const leadsSince = (from: number): boolean =>
      log.lines
        .slice(from)
        .some(({ code, fields }) => code === 'TERM_STARTED' && fields?.['role'] === 'leading')

    await until(() => leadsSince(0))
    await maintenance.drain({ force: true })
    await until(() => maintenance.status.state === 'drained')
    const from = log.lines.length
    const askedCount = questionCount()
    // Two servers lead three groups, so each round of the balancer picks the drained server, and asks it.
    await until(() => questionCount() >= askedCount + 3)
    assert.equal(leadsSince(from), false)
    maintenance.undoDrain()
    await until(() => leadsSince(from))
  })

  it('rebalancing spares a stock client whose ephemeral node is in a data group', async (t) => {
    const { ensemble } = await start(t, partitioned)
    const server = ensemble.server(1)
    await untilGroupsServe(server, 2)
    const owner = await ensemble.client(1)
    const other = await ensemble.client(1)
    await owner.create('/t/a')
    await placed(server, ['/t/a'])
    await other.create('/t/a/persistent')
    await owner.create('/t/a/ephemeral', '', 1)
    const { shedding, partitions } = server.parts!.core
    const checks = t.mock.method(partitions as PartitionHost, 'ownsEphemerals')

    assert.equal(shedding.move(2), 2)
    await untilClosed(other)
    await Promise.all(checks.mock.calls.map(({ result }) => result!))
    assert.equal((await owner.ping()).err, 0)
  })
})

it(
  'a drained member of a joined cluster stays healthy, and can leave',
  { timeout: 180_000 },
  async (t) => {
    const keys = { 'quorate.autopilot': true, 'quorate.autopilot.stableAfterMs': 100 }
    const servers = await JoinedServers.create(t, keys)
    const founder = await servers.start(0, { 'quorate.bootstrap': true })
    const join = { 'quorate.join': servers.address(0) }
    const others = [await servers.start(1, join), await servers.start(2, join)]
    // Only the leader knows the tolerance, and the founder may have lost an election meanwhile.
    await until(() => [founder, ...others].some((each) => statusAt(each).failureTolerance === 1))
    const clients = await BusyClients.start(
      t,
      [0, 1, 2].map((slot) => servers.port(slot)),
      ['/a', '/b'],
    )

    const { maintenance } = founder.parts!.views
    await maintenance.drain({ force: true })
    await until(() => maintenance.status.state === 'drained')
    await until(() => others.some((server) => statusAt(server).failureTolerance === 1))
    await clients.finish()
    assert.equal((await servers.leave(0)).type, 'removed')
    await founder.removed
  },
)

it('a joined cluster keeps its leader in the leader zone', { timeout: 180_000 }, async (t) => {
  const keys = { 'quorate.autopilot': true, 'quorate.autopilot.stableAfterMs': 100 }
  const servers = await JoinedServers.create(t, { ...keys, 'quorate.leaderZone': 'a' })
  const founder = await servers.start(0, { 'quorate.bootstrap': true, 'quorate.zone': 'b' })
  const join = { 'quorate.join': servers.address(0), 'quorate.zone': 'a' }
  const inside = [await servers.start(1, join), await servers.start(2, join)]
  await until(() =>
    inside.some((each) => each.mode === 'leader' && statusAt(each).failureTolerance === 1),
  )
  const { maintenance } = inside.find(({ mode }) => mode === 'leader')!.parts!.views
  assert.equal(await maintenance.declinesLeadership(1), true)
  assert.equal(await maintenance.declinesLeadership(1, [1, 2, 3]), true)
  await until(() => founder.mode === 'follower')
  assert.notEqual((await maintenance.transferLeadership()).to, 1)
})
