/** `quorate.leaderZone` moves no leadership to a server that would serve the clients worse. Server 1 is the preferred one. */
import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { test } from 'node:test'
import { adminRequest, adminSettings } from '../../harness/admin-api.ts'
import { consensusEngines, consensusLine } from '../../harness/consensus.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble, type EnsembleOptions, threeServers } from '../../harness/ensemble.ts'
import { quorate } from '../../harness/quorate-server.ts'
import type { ServerKind } from '../../harness/server-process.ts'
import { slowDiskWrapper, VariableDelay } from '../../harness/slow-disk.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { until } from '../../harness/wait.ts'
import { BusyClients } from '../../packages/server/test/features/maintenance/busy-clients.ts'

const timeout = 240_000
const shared = [
  ...Object.entries(adminSettings).map((entry) => entry.join('=')),
  'tickTime=200',
  'initLimit=200',
  'syncLimit=200',
  'quorate.silentLeaderLimit=150',
  'quorate.leaderZone=a',
]
const partitions = [
  'quorate.partitions=/t/*',
  'quorate.partitions.groups=2',
  'quorate.partitions.balanceIntervalMs=200',
]

async function create(options: Partial<EnsembleOptions>, lines: readonly string[] = []) {
  const configuration = [...shared, ...lines]
  const ensemble = await Ensemble.create({ ...threeServers, ...options, configuration })
  const preferred = ensemble.member(1)
  preferred.configure('quorate.zone', 'a')
  const logged = (pattern: RegExp) =>
    until(() => ensemble.running.some((member) => pattern.test(member.log())), {
      timeoutMs: 90_000,
      explain: () => ensemble.logTails(),
    })
  const hasLed = () => /TERM_STARTED.*leading/.test(preferred.log())
  return { ensemble, preferred, logged, hasLed }
}

async function withSlowDisk(fsyncMs: VariableDelay): Promise<ServerKind> {
  const [command, ...wrapper] = await slowDiskWrapper({ fsyncMs })
  return {
    name: 'quorate with a slow disk',
    command(file, options) {
      const own = quorate.command(file, options)
      return { ...own, command: command!, args: [...wrapper, own.command, ...own.args] }
    },
  }
}

/** Makes a member reach the quorum port of server 1 through a proxy. */
function routeThrough(proxy: TcpProxy, member: EnsembleMember, { settings }: EnsembleMember) {
  const address = `${proxy.address}:${settings.electionPort}`
  member.configure('server.1', `${address}:participant;127.0.0.1:${settings.clientPort}`)
}

function forward(client: Socket, server: Socket): void {
  client.pipe(server).pipe(client)
}

for (const consensus of consensusEngines)
  test(`a slow disk gets no ${consensus} leadership, even in a drain`, { timeout }, async (t) => {
    const fsyncMs = new VariableDelay()
    const voters = [await withSlowDisk(fsyncMs), quorate, quorate]
    const { ensemble, preferred, logged, hasLed } = await create(
      { voters, hasLogDirectory: true },
      [consensusLine(consensus)],
    )
    await using _ = ensemble
    // This is enough to prevent a handover, and lets the server start sooner.
    fsyncMs.set(400)
    await ensemble.startInOrder([2, 3])
    fsyncMs.set(1_400)
    await logged(/LEADER_ZONE_WAITING.*it has a slow disk/)

    const leader = await ensemble.awaitLeader()
    await adminRequest(leader, '/v1/drain', { force: true })
    await logged(/DRAIN_COMPLETED/)
    await adminRequest(leader, '/v1/drain', {}, 'DELETE')
    assert.equal(hasLed(), false)

    fsyncMs.set(0)
    const clients = await BusyClients.start(t, [leader.port], ['/a'])
    await logged(/LEADER_ZONE_TRANSFER/)
    await preferred.awaitServing('leader')
    await clients.finish()
  })

test('a stopping leader in the zone avoids its neighbour’s slow disk', { timeout }, async () => {
  const fsyncMs = new VariableDelay()
  const voters = [await withSlowDisk(fsyncMs), quorate, quorate]
  const { ensemble, logged, hasLed } = await create({ voters })
  await using _ = ensemble
  ensemble.member(3).configure('quorate.zone', 'a')
  await ensemble.startInOrder([2, 3])
  await ensemble.member(3).awaitServing('leader')
  fsyncMs.set(1_400)

  await ensemble.member(3).stop()
  await logged(/TERM_STARTED.*leading/)
  await ensemble.member(2).awaitServing('leader')
  assert.equal(hasLed(), false)
})

test('the balancer moves no data group’s leadership to a slow disk', { timeout }, async () => {
  const fsyncMs = new VariableDelay()
  const voters = [await withSlowDisk(fsyncMs), quorate, quorate]
  const { ensemble, preferred, logged } = await create({ voters }, partitions)
  await using _ = ensemble
  const leaderships = (from: number) =>
    preferred
      .log()
      .slice(from)
      .match(/TERM_STARTED.*leading/g)?.length ?? 0
  const wait = { timeoutMs: 120_000, explain: () => ensemble.logTails() }
  await ensemble.startInOrder([2, 3])
  await until(() => (preferred.log().match(/TERM_STARTED/g)?.length ?? 0) >= 3, wait)
  await adminRequest(preferred, '/v1/drain', { force: true })
  await logged(/DRAIN_COMPLETED/)

  fsyncMs.set(600)
  const from = preferred.log().length
  await adminRequest(preferred, '/v1/drain', {}, 'DELETE')
  const refusals = () => ensemble.running.map((it) => it.log().match(/WAITING.*slow disk/g) ?? [])
  await until(() => refusals().flat().length >= 3, wait)
  assert.equal(leaderships(from), 0)

  fsyncMs.set(0)
  await until(() => leaderships(from) >= 3, wait)
})

test('an observer keeps its leader until it reaches the successor', { timeout }, async (t) => {
  const { ensemble, preferred, logged, hasLed } = await create({ observers: ['quorate'] })
  await using _ = ensemble
  const observer = ensemble.member(4)
  let isBlocked = true
  await using proxy = await TcpProxy.start(preferred.settings.quorumPort, {
    forward: (client, dial) => (isBlocked ? client.destroy() : forward(client, dial())),
  })
  routeThrough(proxy, observer, preferred)
  await ensemble.startInOrder([2, 3, 4])
  const clients = await BusyClients.start(t, [observer.port], ['/a'])
  await logged(/LEADER_ZONE_WAITING.*server 4 cannot reach/)

  for (const id of [3, 2]) {
    const leader = await ensemble.awaitLeader()
    assert.equal(leader.id, id)
    await until(() => /LEADER_ZONE_WAITING.*server 4 cannot reach/.test(leader.log()))
    await leader.stop()
    await leader.restart()
    await ensemble.awaitServing()
    await clients.progress()
  }
  assert.equal(hasLed(), false)

  isBlocked = false
  await preferred.awaitServing('leader')
  await clients.finish()
})

test('a link that loses packets prevents the handover until it heals', { timeout }, async () => {
  const { ensemble, preferred, logged, hasLed } = await create({})
  await using _ = ensemble
  let isLossy = true
  let connectionCount = 0
  // A kernel repeats a lost connection request after a second.
  await using proxy = await TcpProxy.start(preferred.settings.quorumPort, {
    forward(client, dial) {
      const isLost = ++connectionCount % 3 === 0 && isLossy
      setTimeout(() => forward(client, dial()), isLost ? 1_000 : 0)
    },
  })
  routeThrough(proxy, ensemble.member(2), preferred)
  await ensemble.startInOrder([2, 3])
  await logged(/LEADER_ZONE_WAITING.*link to server 2 loses packets/)
  await until(() => connectionCount > 15, { timeoutMs: 90_000 })
  assert.equal(hasLed(), false)

  isLossy = false
  await logged(/LEADER_ZONE_TRANSFER/)
  await preferred.awaitServing('leader')
})
