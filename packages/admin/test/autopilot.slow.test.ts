import assert from 'node:assert/strict'
import { it } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import { parseAutopilot } from '@quorate/server/four-letter-words/autopilot-answer'
import { type Autopilot, autopilotSchema } from '../src/v1/contract/autopilot.ts'
import { send, startAdminServer } from './admin-fixture.ts'
import { fetchUntil, type Served } from './diagnosis/diagnosis-api.ts'

function reportWhere(server: Served, accepts: (found: Autopilot) => boolean): Promise<Autopilot> {
  return fetchUntil(server, '/v1/autopilot', autopilotSchema, accepts)
}

async function metrics(server: Served): Promise<readonly string[]> {
  const { text } = await send(`${server.adminUrl}/metrics`)
  return Array.from(text.matchAll(/^quorate_autopilot_(.*)$/gm), ([, sample]) => sample)
}

it('reports that autopilot is off, and documents the route', async () => {
  await using server = await startAdminServer()
  const { enabled, state, members, targetVoters } = await reportWhere(server, () => true)
  assert.deepEqual([enabled, state, members, targetVoters], [false, 'disabled', [], null])
  assert.deepEqual(await metrics(server), ['enabled 0'])
  assert.match((await send(`${server.adminUrl}/v1/openapi.json`)).text, /"\/v1\/autopilot"/)
})

it("shows the leader's view on every member, and its own without a quorum", async () => {
  const settings = {
    'quorate.admin.requestsPerSecond': 0,
    '4lw.commands.whitelist': 'srvr',
    // A member counts as unhealthy after two silent ticks.
    tickTime: 2_000,
    'quorate.autopilot': 'true',
    'quorate.autopilot.stableAfterMs': 0,
    'quorate.zone': 'east',
  }
  await using ensemble = await startEnsemble(2, { observers: 1, admin: true, settings })
  const promoted = ensemble.members[2]
  const steady = await reportWhere(
    promoted,
    ({ state, members, decisions }) =>
      state === 'steady' && decisions.length > 0 && members.every(({ zone }) => zone === 'east'),
  )
  assert.deepEqual([steady.isFromLeader, steady.failureTolerance], [true, 1])
  assert.deepEqual([steady.decisions[0].action, steady.decisions[0].serverId], ['promote', 3])

  const leader = await ensemble.leader()
  const [lost, survivor] = ensemble.members.filter((member) => member !== leader)
  await lost.kill()
  const degraded = await reportWhere(survivor, ({ failureTolerance }) => failureTolerance === 0)
  assert.deepEqual([degraded.state, degraded.targetVoters], ['voter-unhealthy', 3])
  assert.deepEqual(await metrics(survivor), ['enabled 1'])
  assert.deepEqual(await metrics(leader), [
    'enabled 1',
    'state{state="voter-unhealthy"} 1',
    'target_voters 3',
    'failure_tolerance 0',
    ...degraded.members.map(
      ({ id }) =>
        `member_healthy{member="${id}",type="voter",zone="east"} ${Number(id !== lost.id)}`,
    ),
    `last_decision_timestamp_seconds{action="promote"} ${steady.decisions[0].time / 1_000}`,
  ])

  await leader.kill()
  const alone = await reportWhere(survivor, ({ isFromLeader }) => !isFromLeader)
  assert.deepEqual([alone.enabled, alone.failureTolerance], [true, null])
})

it('ignores an answer that is not a report', () => {
  for (const text of ['', 'null', '{}', '{"enabled":', 'auto is not executed'])
    assert.equal(parseAutopilot(text), undefined)
})
