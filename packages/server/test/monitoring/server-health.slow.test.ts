/** Readiness and failure tolerance of real servers that join, are replaced and are restarted. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { askWord } from '../../src/four-letter-words/probe-member.ts'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { JoinedServers, type Keys, membersOf } from '../join/joined-servers.ts'
import { assertReadable, create, placed } from '../partitions/placed-units.ts'
import { until } from '../../../../harness/wait.ts'

const limits = { timeout: 120_000 }
const autopilot = { 'quorate.autopilot': true, 'quorate.autopilot.stableAfterMs': 300 }
const partitions = {
  'quorate.partitions': '/t/*',
  'quorate.partitions.groups': 2,
  'quorate.partitions.balanceIntervalMs': 200,
}
const units = ['/t/a', '/t/b']

class Cluster {
  readonly servers: RunningServer[] = []
  readonly slots: JoinedServers

  static async start(t: TestContext, keys: Keys): Promise<Cluster> {
    const cluster = new Cluster(await JoinedServers.create(t, { ...autopilot, ...keys }))
    cluster.servers[0] = await cluster.slots.start(0, { 'quorate.bootstrap': true })
    return cluster
  }

  private constructor(slots: JoinedServers) {
    this.slots = slots
  }

  /** Undefined without a leader. */
  get tolerance(): number | undefined {
    return this.servers.map((it) => healthOf(it).failureTolerance).find((it) => it !== undefined)
  }

  async join(slot: number): Promise<RunningServer> {
    const others = [0, 1, 2].filter((it) => it !== slot).map((it) => this.slots.address(it))
    return (this.servers[slot] = await this.slots.start(slot, { 'quorate.join': others.join() }))
  }

  async wipe(slot: number): Promise<void> {
    await this.servers[slot].halt()
    rmSync(this.slots.dataDir(slot), { recursive: true })
  }

  untilReady(): Promise<void> {
    return until(() => this.servers.every((server) => healthOf(server).notReady === undefined))
  }
}

function healthOf(server: RunningServer) {
  return server.parts!.core.inspection.health
}

async function srvr({ port }: RunningServer): Promise<string> {
  return (await askWord({ host: '127.0.0.1', port }, 'srvr', undefined, 30_000)).text!
}

test('a server that replaces a voter is ready only when it votes', limits, async (t) => {
  const cluster = await Cluster.start(t, {})
  await cluster.join(1)
  await cluster.untilReady()
  assert.equal(membersOf(cluster.servers[0]), '1v 2o')
  assert.match(await srvr(cluster.servers[0]), /^Failure tolerance: 0$/m)

  await cluster.join(2)
  await cluster.untilReady()
  await until(() => cluster.tolerance === 1)
  await cluster.wipe(0)
  const replacement = await cluster.join(0)
  assert.deepEqual([replacement.mode, healthOf(replacement).notReady], ['observer', 'JOINING'])
  await until(() => healthOf(replacement).notReady === undefined)
  assert.equal(membersOf(replacement), '2v 3v 4v')
})

test('a partitioned cluster survives its first server once all are ready', limits, async (t) => {
  const cluster = await Cluster.start(t, { ...partitions, 'quorate.consensus': 'raft' })
  await create(cluster.servers[0], '/t', ...units)
  await placed(cluster.servers[0], units)
  await Promise.all([cluster.join(1), cluster.join(2)])
  await cluster.untilReady()
  await cluster.wipe(0)
  const replacement = await cluster.join(0)
  await cluster.untilReady()
  await assertReadable(replacement, ...units)
  const { groups } = replacement.parts!.core.partitions!.node.placement
  assert.ok(groups.every(({ hosts }) => hosts.includes(4) && !hosts.includes(1)))
})

test(
  'the only host of a group cannot leave while it is down, but can be replaced',
  limits,
  async (t) => {
    const cluster = await Cluster.start(t, { ...partitions, 'quorate.partitions.replicas': 1 })
    const [first] = cluster.servers
    await Promise.all([cluster.join(1), cluster.join(2)])
    await cluster.untilReady()
    const { placement } = first.parts!.core.partitions!.node
    await until(() => placement.groups.some(({ hosts }) => hosts.length === 1 && hosts[0] !== 1))
    const [lostId] = placement.groups.find(({ hosts }) => hosts[0] !== 1)!.hosts
    const slot = cluster.servers.findIndex(
      (server) => server.parts!.core.inspection.serverId === lostId,
    )
    await cluster.servers[slot].halt()
    await until(() => cluster.tolerance === -1)
    await assert.rejects(cluster.slots.leave(slot), {
      code: 'LEAVE_UNSAFE',
      message: /Partition group/,
    })

    await cluster.wipe(slot)
    await cluster.join(slot)
    await cluster.untilReady()
    await until(() => cluster.tolerance === 0 && placement.groups.length === 2)
    assert.ok(placement.groups.every(({ hosts }) => !hosts.includes(lostId)))
  },
)
