/** What clients see of a leader process that pauses or stops. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { Ensemble, startAll, threeServers } from '../../../../harness/ensemble.ts'
import { create, ephemeral, exists, openLongSession } from '../../../../harness/node-calls.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'

const limits = { timeout: 120_000 }

test('a leader that is replaced during a pause keeps its clients', limits, async () => {
  await using ensemble = await Ensemble.start(threeServers)
  const leader = await ensemble.awaitLeader()
  const others = ensemble.members.filter((member) => member !== leader)
  await using idle = await openLongSession(leader)
  await using writer = await openLongSession(leader)
  await create(idle, '/held', ephemeral)

  await leader.suspend()
  writer.sendCreate('/during-the-pause')
  await until(async () => {
    const states = await Promise.all(others.map((member) => member.state()))
    return states.some((state) => state?.mode === 'leader')
  })
  leader.resume()
  assert.equal((await writer.reply()).err, ErrorCode.Ok)
  await leader.awaitServing('follower')
  assert.equal(await exists(idle, '/held'), true)
})

test('the last voter neither leads nor opens sessions after the leader stops', limits, async () => {
  // A tick outlasts the wait below, so the survivor must act on the closed connection.
  await using ensemble = await Ensemble.create({
    ...threeServers,
    configuration: [
      'tickTime=60000',
      'readonlymode.enabled=true',
      'localSessionsEnabled=true',
      'localSessionsUpgradingEnabled=true',
    ],
  })
  const running = [ensemble.member(1), ensemble.member(2)]
  await startAll(running)
  const leader = await ensemble.awaitLeader()
  const survivor = running.find((member) => member !== leader)!
  await survivor.awaitServing('follower')

  await leader.stop(30_000)
  assert.equal(leader.program.exitCode, 0)
  await until(async () => !/leader|follower/.test((await survivor.state())?.mode ?? ''), {
    timeoutMs: 20_000,
  })
  await assert.rejects(RawSession.open(survivor.port), /closed at connect/)
})
