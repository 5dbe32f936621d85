import assert from 'node:assert/strict'
import { it, type TestContext } from 'node:test'
import {
  MemberReports,
  type MemberReportsParts,
} from '../../../src/features/diagnosis/member-reports.ts'

const roles = { type: 'roles' } as const

/** Server 1, whose leader, server 2, closes every connection without an answer. */
function underApacheLeader(context: TestContext) {
  const state = { nowMs: 0, askedCount: 0, answers: false, leadership: { leaderId: 2 } }
  context.mock.method(performance, 'now', () => state.nowMs)
  const ask = (): Promise<string | object> => {
    state.askedCount++
    return Promise.resolve(state.answers ? {} : 'unsupported')
  }
  const diagnosis = { serverId: 1, membership: { memberById: new Set([1, 2]) }, events: state }
  const parts = { diagnosis, questions: { ask } } as unknown as MemberReportsParts
  return { state, reports: new MemberReports(parts) }
}

it('rarely asks a leader that does not answer, until the next election', async (context) => {
  const { state, reports } = underApacheLeader(context)
  for (; state.nowMs < 3_600_000; state.nowMs += 1_000) await reports.ask(2, roles)
  assert.equal(state.askedCount, 7)
  state.leadership = { leaderId: 2 }
  await reports.ask(2, roles)
  assert.equal(state.askedCount, 8)
})

it('pauses only briefly after questions that failed together, and then sends one', async (context) => {
  const { state, reports } = underApacheLeader(context)
  await Promise.all(Array.from({ length: 10 }, () => reports.ask(2, roles)))
  state.nowMs += 1_000
  await Promise.all([reports.ask(2, roles), reports.ask(2, roles)])
  assert.equal(state.askedCount, 11)
})

it('sends the request to end a session although polling is paused or at its limit', async (context) => {
  const { state, reports } = underApacheLeader(context)
  const end = { type: 'end-session', id: '7' } as const
  const polls = Array.from({ length: 20 }, () => reports.ask(2, roles))
  await Promise.all([...polls, reports.ask(2, end)])
  assert.equal(state.askedCount, 17)
  await Promise.all([reports.ask(2, roles), reports.ask(2, end)])
  assert.equal(state.askedCount, 18)
})

it('asks again promptly after an outage in which a member that had answered closed every connection', async (context) => {
  const { state, reports } = underApacheLeader(context)
  for (; state.nowMs < 120_000; state.nowMs += 1_000) {
    state.answers = state.nowMs === 0
    await reports.ask(2, roles)
  }
  state.answers = true
  assert.deepEqual(await reports.ask(2, roles), {})
})
