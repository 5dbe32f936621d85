/**
 * Scripted failures that random faults rarely produce. None of them is repaired, so the liveness and convergence checks pass only
 * if the remaining servers elect a leader by themselves.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FaultTargets } from '../../src/faults/fault.ts'
import { reportRun } from '../../src/report.ts'
import type { SimulationResult } from '../../src/simulation.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import type { Operation } from '../../src/client/operation.ts'
import { SimulatedClient } from '../../src/client/simulated-client.ts'
import { superCredentials } from '../../src/client/super-user.ts'
import { disconnect } from '../../src/faults/withhold.ts'
import { Host } from '../../src/host.ts'
import type { PortRule } from '../../src/network/network.ts'
import { createEnsembleMember } from '../../src/server/ensemble-member-factory.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'
import { block, isolate, play, type PlayOptions, type Script } from './scenario.ts'

/** Their ensembles have plain majorities. */
const seeds = [1, 2, 3]

function playToEnd(options: PlayOptions, script: Script): SimulationResult {
  const result = play(
    {
      ...options,
      // As with the default settings, followers give up connecting before their leader gives up waiting.
      createMember: (driver, member) =>
        createEnsembleMember(driver, { ...member, zab: { ...member.zab, initLimit: 40 } }),
    },
    script,
  )
  assert.equal(result.violation, undefined, reportRun(result))
  assert.ok(result.isComplete)
  return result
}

/** A super user's client that sends what is put into the returned list. */
function administratorAt({ world, network }: FaultTargets, server: EnsembleServer): Operation[] {
  const operations: Operation[] = [{ type: 'auth', credentials: superCredentials }]
  const host = new Host('administrator', world.scheduler)
  network.addHost(host)
  const settings = {
    servers: [server.host.name],
    sessionTimeoutMs: 2_000,
    acceptsReadOnly: false,
    depthMax: 2,
    burstChance: 0,
    thinkMostMs: 2,
  }
  const workload = { next: () => operations.shift(), answered: () => {} }
  new SimulatedClient(host, { world, network, settings, workload }).start()
  return operations
}

for (const rule of ['refuse', 'drop'] satisfies PortRule[])
  for (const consensus of consensusNames)
    test(`a ${consensus} ensemble serves while the quorum port of the server with the longest log is set to ${rule}`, () => {
      for (const seed of consensus === 'zab' ? seeds : [1]) {
        const { reports } = playToEnd({ seed, consensus }, function* (targets, leader) {
          const followers = targets.ensemble!.servers.filter((it) => it !== leader)
          for (const follower of followers) block(targets, leader, follower)
          yield () => followers.every(({ loggedZxid }) => loggedZxid < leader.loggedZxid)
          targets.network.filterQuorumPort(leader.host, rule)
          for (const follower of followers) disconnect(targets, follower, leader.host.name)
          // The followers stay down until the old leader is a candidate again.
          for (const follower of followers) follower.end(false)
          yield () => !leader.isLeading
          for (const follower of followers)
            targets.network.unblock(leader.host.name, follower.host.name, 'network.partition')
        })
        assert.equal(reports.has('LEADER_AVOIDED'), consensus === 'zab')
      }
    })

test('the ensemble serves after its leader is lost in a reconfiguration that left three different logs', () => {
  for (const seed of seeds) {
    const { reports } = playToEnd({ seed, spareCount: 1 }, function* (targets, leader) {
      const [unaware, aware, joiner] = targets.ensemble!.servers.filter((it) => it !== leader)
      const operations = administratorAt(targets, leader)
      yield () => operations.length === 0
      const { name } = joiner.host
      const newMembers = `server.${joiner.serverId}=${name}:2888:3888:participant;${name}:2181`
      block(targets, leader, unaware)
      block(targets, aware, leader)
      operations.push({ type: 'reconfig', newMembers, version: -1 })
      yield () => aware.memberships.length === 2
      block(targets, leader, aware)
      yield () => joiner.loggedZxid > aware.loggedZxid + 2
      isolate(targets, leader)
    })
    assert.ok(reports.has('HISTORY_FETCHED'))
  }
})
