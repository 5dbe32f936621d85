/** The agent on a virtual clock. The registry is in a real server; the configuration and the peers are the test's. */
import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { digestId, ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { type Membership, withVersion } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { startInMemoryServer } from '@quorate/testkit'
import type { AgentEvent, AgentOptions, AgentPorts } from '../../src/agent/agent-ports.ts'
import { Agent } from '../../src/agent/agent.ts'
import { reserveId } from '../../src/registry/id-allocation.ts'
import { registryPath } from '../../src/registry/registry-format.ts'
import { withMember } from '../../src/registry/registry-state.ts'
import { Registry } from '../../src/registry/registry.ts'

const policy = {
  enabled: true,
  voters: 3,
  stableAfterMs: 2_000,
  deadAfterMs: 5_000,
  removeAfterMs: 10_000,
  contactMs: 1_000,
}

function membershipOf(lines: string, version: number): Membership {
  return withVersion(
    parseMembership(lines.replaceAll(',', '\n'), { standaloneEnabled: false }),
    version,
  )
}

/** Server 1 leads the voters 1 to 3 and the observer 4. Their lines have no client ports. */
async function start(
  t: TestContext,
  options: Partial<AgentOptions> = {},
  extra: Partial<AgentPorts> = {},
) {
  const server = await startInMemoryServer({
    settings: { 'DigestAuthenticationProvider.superDigest': digestId('super:secret') },
  })
  const admin = await server.client()
  await admin.addAuth('digest', 'super:secret')
  const lines = [1, 2, 3, 4].map((id) => `server.${id}=h${id}:1:2${id === 4 ? ':observer' : ''}`)
  const ensemble = {
    membership: membershipOf(lines.join(), 1),
    epoch: 1 as number | undefined,
    connected: [2, 3, 4],
    refusals: undefined as number | undefined,
  }
  t.mock.method(
    ZooKeeper.prototype,
    'reconfig',
    async (request: { members: string; version: number }) => {
      if (ensemble.refusals !== undefined) {
        ensemble.refusals++
        throw new ZooKeeperError('NewConfigNoQuorum')
      }
      assert.equal(request.version, ensemble.membership.version)
      ensemble.membership = membershipOf(request.members, request.version + 1)
    },
  )
  const registry = new Registry(admin)
  await registry.ensure('cluster')
  for (const id of [2, 3, 4]) {
    await registry.update((state) => withMember(state, { id, uuid: `u${id}`, state: 'active' }))
  }
  let text = await admin.get(registryPath)
  await admin.addWatch(registryPath, {
    listener: () => void admin.get(registryPath).then((value) => (text = value)),
  })
  const clients: ZooKeeper[] = []
  const events: AgentEvent[] = []
  const agent = new Agent(
    { serverId: 1, policy, ...options },
    {
      clock: admin.world.clock,
      wallMs: () => server.nowMs,
      newUuid: () => 'unused',
      membership: () => ensemble.membership,
      leader: () =>
        ensemble.epoch === undefined
          ? undefined
          : {
              epoch: ensemble.epoch,
              peers: ensemble.connected.map((id) => ({
                id,
                isCaughtUp: true,
                silentMs: 0,
                isApache: false,
              })),
              isReconfiguring: false,
              hasHiddenObservers: false,
            },
      readLocal: () => utf8Encode(text),
      connect: () => {
        const client = new ZooKeeper('memory:1', {}, admin.world)
        client.addAuth('digest', 'super:secret').catch(() => {})
        clients.push(client)
        return client
      },
      log: (event) => events.push(event),
      groupHosts: () => [],
      health: () => undefined,
      ...extra,
    },
  )
  t.after(async () => {
    await agent.stop()
    await server.close()
  })
  agent.start()
  await server.advance(500)
  const decisions = () =>
    agent.status().decisions.map(({ action, serverId }) => `${action} ${serverId}`)
  const logged = (code: string) => events.filter((event) => event.code === code)
  return { server, admin, registry, ensemble, agent, clients, decisions, logged }
}

test('a steady ensemble has no writes and no session of the agent', async (t) => {
  const { server, admin, agent, clients } = await start(t, { zone: 'a' })
  const before = await admin.exists(registryPath)
  await server.advance(30_000)
  assert.deepEqual(await admin.exists(registryPath), before)
  assert.deepEqual(
    clients.map(({ state }) => state),
    ['closed'],
  )
  const { state, failureTolerance, clusterId, members } = agent.status()
  assert.deepEqual(
    [state, failureTolerance, clusterId, members[0].zone],
    ['steady', 1, 'cluster', 'a'],
  )
})

test('a dead voter is replaced, removed and retired, and each reason is logged once', async (t) => {
  const { server, ensemble, agent, decisions, logged } = await start(t)
  ensemble.connected = [2, 4]
  await server.advance(4_500)
  assert.deepEqual(decisions(), [])
  assert.deepEqual(
    logged('AUTOPILOT_WAITING').map(({ level, fields }) => [level, fields['state']]),
    [['warn', 'voter-unhealthy']],
  )
  await server.advance(7_000)
  assert.deepEqual(decisions(), ['demote 3', 'promote 4', 'remove 3'])
  assert.equal(logged('AUTOPILOT_STEP').length, 3)
  assert.deepEqual(ensemble.membership.quorums.voterIds, [1, 2, 4])
  assert.deepEqual(agent.registry()?.retired, [{ id: 3, uuid: 'u3' }])
})

test('the timers restart with each term, and only the leader acts', async (t) => {
  const { server, ensemble, agent, decisions } = await start(t)
  ensemble.connected = [2, 4]
  await server.advance(4_000)
  ensemble.epoch = 2
  await server.advance(4_000)
  ensemble.epoch = undefined
  await server.advance(20_000)
  assert.deepEqual(decisions(), [])
  assert.equal(agent.status().state, 'standby')
  assert.equal((await agent.leave(4)).isSafe, false)
})

test('a call of the leader fails when its term ends, and does not reach the next leader', async (t) => {
  const { server, admin, ensemble, agent } = await start(t)
  await server.advance(5_000)
  server.pause()
  const outcome = agent.withClient((client) => client.create('/decided')).catch(({ code }) => code)
  await server.advance(10)
  ensemble.epoch = undefined
  agent.termEnded()
  await server.advance(10)
  server.resume()
  await server.advance(1_000)
  assert.equal(await outcome, 'Closed')
  assert.equal(await admin.exists('/decided'), null)
})

test("a follower's call outlasts the end of a term", async (t) => {
  const { server, ensemble, agent } = await start(t)
  ensemble.epoch = undefined
  await server.advance(5_000)
  server.pause()
  const created = agent.withClient((client) => client.create('/own-record'))
  agent.termEnded()
  await server.advance(10)
  server.resume()
  await server.advance(1_000)
  assert.equal(await created, '/own-record')
})

test('a connected member without an agent suspends autopilot', async (t) => {
  const { server, registry, ensemble, agent } = await start(t)
  await registry.update((state) => withMember(state, { id: 2, state: 'active' }))
  ensemble.connected = [2, 4]
  await server.advance(8_000)
  assert.equal(agent.status().state, 'unsupported')
  assert.equal(ensemble.membership.version, 1)
})

test('a refused change is logged once, and retried less and less often', async (t) => {
  const { server, ensemble, agent, decisions, logged } = await start(t)
  ensemble.refusals = 0
  ensemble.connected = [2, 4]
  await server.advance(30_000)
  assert.ok(ensemble.refusals > 3 && ensemble.refusals < 10, `${ensemble.refusals}`)
  assert.equal(logged('AUTOPILOT_FAILED').length, 1)
  assert.match(agent.status().reason, /^Cannot demote server 3: /)
  assert.deepEqual(decisions(), [])
  ensemble.refusals = undefined
  await server.advance(20_000)
  assert.equal(agent.status().state, 'steady')
})

test('a dry run changes nothing, and a departure works with autopilot off', async (t) => {
  const { server, ensemble, agent, decisions } = await start(t, {
    policy: { ...policy, enabled: false },
  })
  const plan = await agent.leave(3, { dryRun: true })
  await server.advance(2_000)
  assert.deepEqual(decisions(), [])
  assert.deepEqual(await agent.leave(3), plan)
  await agent.leave(3)
  await server.advance(2_000)
  assert.deepEqual(decisions(), ['leave 3', 'demote 3', 'remove 3'])
  assert.deepEqual([...ensemble.membership.memberById.keys()], [1, 2, 4])
})

test('concurrent departures are checked together', async (t) => {
  const { server, agent } = await start(t)
  const requests = Promise.all([1, 2, 3].map((id) => agent.leave(id)))
  // The client pauses before it repeats a write that lost the race.
  await server.advance(200)
  const plans = await requests
  assert.equal(plans.filter(({ isSafe }) => isSafe).length, 2)
})

test('a leader whose transfers fail hands over by its demotion', async (t) => {
  const transfers: number[] = []
  const transferLeadership = (id: number) => void transfers.push(id)
  const { server, ensemble, agent } = await start(t, {}, { transferLeadership })
  await server.advance(2_000)
  await agent.leave(1)
  for (let n = 0; n < 100 && ensemble.membership.quorums.isVoter(1); n++) await server.advance(250)
  assert.deepEqual(transfers, [2, 2])
  assert.deepEqual(ensemble.membership.quorums.voterIds, [2, 3, 4])
})

test('an abandoned reservation is retired', async (t) => {
  const { server, registry, agent } = await start(t, { uuid: 'u1' })
  const use = { memberIds: [], hasSessionsOf: () => false }
  await registry.update((state) => reserveId(state, { uuid: 'u5' }, use).state)
  await server.advance(9_000)
  assert.deepEqual(agent.registry()?.retired, [])
  await server.advance(2_000)
  assert.deepEqual(agent.registry()?.retired, [{ id: 5, uuid: 'u5' }])
})

test('a registry from the backup of another cluster removes no member', async (t) => {
  const options = { uuid: 'u1', clusterId: 'cluster' }
  const { server, registry, ensemble, agent } = await start(t, options)
  const members = [1, 2].map((id) => ({ id, uuid: `other${id}`, state: 'leaving' as const }))
  await registry.update((state) => ({ ...state, clusterId: 'other', members }))
  await server.advance(2_000)
  assert.equal(agent.registry()?.clusterId, 'cluster')
  assert.deepEqual(
    agent.registry()?.members.map(({ uuid }) => uuid),
    ['u1', undefined, undefined, undefined],
  )
  assert.equal(ensemble.membership.version, 1)
})

test('an unreadable registry stops all changes and is not overwritten', async (t) => {
  const { server, admin, ensemble, agent } = await start(t)
  await admin.set(registryPath, '{"format":2}')
  ensemble.connected = [2, 4]
  await server.advance(20_000)
  assert.match(agent.status().reason, /has format 2/)
  assert.equal(ensemble.membership.version, 1)
  assert.equal(await admin.get(registryPath), '{"format":2}')
})

test('other clients can read the registry but not change it, and its cluster ID stays', async (t) => {
  const { server, registry } = await start(t)
  const other = await server.client()
  assert.equal((await new Registry(other).read())?.clusterId, 'cluster')
  await assert.rejects(other.set(registryPath, ''), { code: 'NoAuth' })
  await assert.rejects(other.delete(registryPath), { code: 'NoAuth' })
  assert.equal((await registry.ensure('other')).clusterId, 'cluster')
})
