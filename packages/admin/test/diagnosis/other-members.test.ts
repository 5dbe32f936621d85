/** What the admin server makes of members whose answers are made up. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerParts } from '@quorate/server/features/index'
import { EnsembleLoad } from '../../src/v1/ensemble/ensemble-load.ts'
import { endSession } from '../../src/v1/sessions/end-session.ts'
import { connectionsAfter } from '../../src/v1/sessions/session-connections.ts'
import { MemberRecords } from '../../src/v1/timeline/member-records.ts'

const id = 7n as SessionId

function sample(time: number, writesPerSecond: number) {
  const rest = {
    readsPerSecond: 0,
    latencyP50Ms: 1,
    connections: 1,
    sessions: 3,
    nodes: 5,
    watches: 2,
  }
  return { time, writesPerSecond, latencyP99Ms: writesPerSecond, ...rest }
}

/** Server 1 of three, whose leader is server 3. */
function partsWith(answers: Readonly<Record<number, unknown>>, role = 'follower'): ServerParts {
  const inspection = {
    serverId: 1,
    membership: { memberById: new Map([1, 2, 3].map((each) => [each, { id: each }])) },
    replica: { tree: { timeoutMsBySession: new Map([[id, 1_000]]) } },
  }
  const diagnosis = {
    records: {
      events: { leadership: { leaderId: 3 } },
      knownRoles: () => new Map(),
      roles: { roleOf: () => role },
    },
    loadSamples: { since: () => [sample(Date.now() - 1, 1)] },
    members: { ask: (serverId: number) => Promise.resolve(answers[serverId]) },
  }
  return { core: { inspection }, views: { diagnosis } } as unknown as ServerParts
}

it('adds up a member whose clock differs, and names one that does not report its load', async (t) => {
  t.mock.method(Date, 'now', () => 1_000_000)
  const load = { nowMs: 5_000, samples: [sample(3_500, 100), sample(4_010, 60), sample(4_990, 20)] }
  const { samples, members } = await new EnsembleLoad().since(
    partsWith({ 2: load, 3: 'unsupported' }),
  )
  assert.deepEqual(samples, [
    { ...sample(999_999, 41), latencyP99Ms: 60, connections: 2, watches: 4 },
  ])
  assert.deepEqual(
    members!.map((each) => [each.load?.writesPerSecond, each.problem]),
    [
      [1, null],
      [40, null],
      [undefined, 'unsupported'],
    ],
  )
})

it('says why a leader does not end a session', async () => {
  const absent = { isEnding: false }
  for (const [answer, code] of [
    ['unsupported', 'END_SESSION_UNSUPPORTED'],
    ['unreachable', 'NO_LEADER'],
    [absent, 'NO_LEADER'],
  ])
    await assert.rejects(endSession(partsWith({ 1: absent, 2: absent, 3: answer }), id, 1), {
      code,
    })
})

it('leaves out a member whose answer is malformed or too long', async () => {
  const period = { serverId: 2, role: 'leader', fromMs: 0 }
  const parts = partsWith({
    1: { sessions: [], localCount: 0 },
    2: {},
    3: {
      nowMs: 1,
      samples: [null],
      sessions: [{ id: 'x' }],
      periods: Array.from({ length: 2_049 }, () => period),
    },
  })
  const { members } = await new EnsembleLoad().since(parts)
  assert.deepEqual(
    members!.map(({ problem }) => problem),
    [null, 'unsupported', 'unsupported'],
  )
  assert.deepEqual((await connectionsAfter(parts, 0n, 1)).unaskedServerIds, [2, 3])
  const records = await new MemberRecords().read(parts)
  assert.deepEqual(
    records.flatMap(({ periods }) => periods),
    [],
  )
})

it('ends a local session on a member that counts as unreachable, but answers', async () => {
  let askedCount = 0
  const answers = {
    1: { isEnding: false },
    get 2() {
      return { isEnding: ++askedCount === 1 }
    },
    3: { isEnding: false },
  }
  await endSession(partsWith(answers, 'unreachable'), 8n as SessionId, 1)
  assert.equal(askedCount, 2)
})

it('corrects the times of a record whose first answer was delayed', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const records = new MemberRecords()
  const periods = [{ serverId: 2, role: 'leader', fromMs: 100 }]
  const starts: number[] = []
  for (const delayMs of [400, 10, 300, 0]) {
    nowMs += 1_000
    const [, second] = await records.read(
      partsWith({ 1: 'silent', 2: { nowMs: nowMs - delayMs, periods }, 3: 'silent' }),
    )
    starts.push(second.periods[0].fromMs)
  }
  assert.deepEqual(starts, [500, 110, 110, 110])
})

it('keeps the roles of a member that reports no events, and says that these are missing', async () => {
  const answer = { nowMs: 5, periods: [{ serverId: 2, role: 'leader', fromMs: 0 }] }
  const records = await new MemberRecords().read(
    partsWith({ 1: 'silent', 2: answer, 3: 'unreachable' }),
  )
  assert.deepEqual(
    records.slice(1).map(({ periods, problem }) => [periods.length, problem]),
    [
      [1, 'unsupported'],
      [0, 'unreachable'],
    ],
  )
})
