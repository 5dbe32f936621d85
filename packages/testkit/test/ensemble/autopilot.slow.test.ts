/** Autopilot in real servers, for each engine. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import type { LogLine } from '@quorate/server/logging/server-log'
import { startEnsemble, type TestEnsemble } from '../../src/index.ts'

const registry = '/zookeeper/cluster/registry'
const autopilot = {
  'quorate.autopilot': 'true',
  'quorate.autopilot.stableAfterMs': 0,
  'quorate.autopilot.deadAfterMs': 3_000,
  'quorate.autopilot.removeAfterMs': 3_600_000,
}

/** Waits until every running member serves with a configuration whose voters satisfy `isWanted`. */
async function awaitVoters(
  { members }: TestEnsemble,
  isWanted: (ids: readonly number[]) => boolean,
): Promise<void> {
  const deadlineMs = performance.now() + 60_000
  const running = members.filter(({ isRunning }) => isRunning)
  const voters = () => running.map(({ membership }) => membership.quorums.voterIds)
  while (!voters().every(isWanted) || running.some(({ mode }) => mode === undefined)) {
    assert.ok(performance.now() < deadlineMs, `the members' voters: ${voters().join(' | ')}`)
    await delay(10)
  }
}

describe('an observer replaces a dead leader', { concurrency: true }, () => {
  for (const consensus of ['zab', 'raft', 'paxos'] as const)
    test(`${consensus}: its clients keep their sessions, and cannot do what the agent does`, async () => {
      const lines: LogLine[] = []
      const log = () => ({ write: (line: LogLine) => void lines.push(line) })
      await using ensemble = await startEnsemble(3, {
        consensus,
        observers: 1,
        settings: autopilot,
        log,
      })
      const client = await ensemble.members[3].client()
      await client.create('/held', '', { ephemeral: true })
      const dead = await ensemble.leader()
      await dead.kill()
      await awaitVoters(ensemble, (ids) => ids.length === 3 && !ids.includes(dead.id))

      assert.ok(await client.exists('/held'))
      await assert.rejects(client.set(registry, '{}'), { code: 'NoAuth' })
      await assert.rejects(client.reconfig({ leaving: String(dead.id) }), {
        code: 'ReconfigDisabled',
      })
      const steps = lines.filter(({ code }) => code === 'AUTOPILOT_STEP')
      assert.ok(steps.some(({ fields }) => fields?.['action'] === 'promote'))
    })
})

test('the agent works although clients must authenticate, and the leader serves none', async () => {
  await using ensemble = await startEnsemble(3, {
    observers: 2,
    settings: {
      ...autopilot,
      'quorate.autopilot.voters': 5,
      'enforce.auth.enabled': 'true',
      'enforce.auth.schemes': 'digest',
      leaderServes: 'no',
    },
  })
  await awaitVoters(ensemble, (ids) => ids.length === 5)
})
