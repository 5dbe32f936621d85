/** Changes and reports with members whose answers are made up. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { noRules } from '@quorate/replica/access/access-rules'
import { boundedRefusals } from '@quorate/server/features/diagnosis/access-reports'
import type { MemberQuestion } from '@quorate/server/features/diagnosis/member-reports'
import type { ServerParts } from '@quorate/server/features/index'
import { awaitReview } from '../../../src/v1/access/member-review.ts'
import { endSessions } from '../../../src/v1/sessions/end-session.ts'

/** Server 1, the leader of four, has the rules of zxid 5. Server 4 counts as unreachable. */
function partsWith(
  answer: (serverId: number, question: MemberQuestion) => unknown,
  sessions = new Set<bigint>(),
): ServerParts {
  const inspection = {
    serverId: 1,
    membership: { memberById: new Set([1, 2, 3, 4]) },
    replica: { tree: { timeoutMsBySession: sessions } },
    access: { policy: { zxid: 5, rules: noRules } },
  }
  const diagnosis = {
    records: {
      events: { leadership: { leaderId: 1 } },
      knownRoles: () => new Map([[4, 'unreachable']]),
      roles: { roleOf: () => 'follower' },
    },
    members: {
      ask: async (serverId: number, question: MemberQuestion) => answer(serverId, question),
    },
  }
  return { core: { inspection }, views: { diagnosis } } as unknown as ServerParts
}

it('waits for a member that lags, and names those that do not confirm', async () => {
  let laggingZxid = 3
  const parts = partsWith((id) => {
    const reviewedZxid = id === 2 ? laggingZxid++ : 6 - id
    return id === 3
      ? 'unsupported'
      : { reviewedZxid, areSessionPasswordsSecret: true, sessionIds: [`${id}${reviewedZxid}`] }
  })
  const { warnings, ...rest } = await awaitReview(parts, 'user:a')
  assert.deepEqual(rest, { sessionIds: [15n, 25n] })
  assert.match(
    warnings.join('\n'),
    /^Server 3 checks no passwords.*\nServer 4 has not confirmed.*$/,
  )
})

it('ends 2,000 sessions with few questions, and counts those that are left', async () => {
  const ids = Array.from({ length: 2_000 }, (_, at) => (10n ** 19n + BigInt(at)) as SessionId)
  const sessions = new Set<bigint>(ids)
  assert.equal(
    await endSessions(
      partsWith(() => 'unsupported', sessions),
      ids,
      1,
    ),
    2_000,
  )
  const lengths: number[] = []
  const parts = partsWith((id, question) => {
    if (id !== 1 || question.type !== 'end-session') return { isEnding: false }
    lengths.push(JSON.stringify(question).length)
    for (const each of [question.id, ...question.moreIds!]) sessions.delete(BigInt(each))
    return { isEnding: true }
  }, sessions)
  assert.equal(await endSessions(parts, ids, 1), 0)
  assert.ok(lengths.length < 60 && Math.max(...lengths) < 950)
})

it('fits long refusals into an answer, and counts the rest', () => {
  const refusal = {
    subject: 'é'.repeat(1_000),
    path: '/a',
    need: 'read',
    count: 1,
    lastAtMs: 0,
  } as const
  const report = boundedRefusals({
    refusals: Array.from({ length: 4_096 }, () => refusal),
    omittedCount: 0,
  })
  assert.ok(Buffer.byteLength(JSON.stringify(report)) < 1_048_576)
  assert.equal(report.refusals.length + report.omittedCount, 4_096)
})
