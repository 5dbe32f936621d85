/** Merges the refusals of all members. */
import type { Refusal, RefusalReport } from '@quorate/replica/access/refusals'
import type { ServerOperations } from '@quorate/server/server-operations'
import { boundedRefusals } from '@quorate/server/features/diagnosis/access-reports'
import { askMember } from '../ensemble/ask-member.ts'
import { memberIdsOf } from '../ensemble/member-poll.ts'

/** Leaves out revoked subjects, which no grant would help. */
export async function ensembleRefusals(
  operations: ServerOperations,
): Promise<RefusalReport & { readonly unaskedServerIds: number[] }> {
  const ids = memberIdsOf(operations)
  const answers = await Promise.all(
    ids.map((id) => askMember(operations, id, { type: 'refusals' })),
  )
  const reports = answers.filter((it) => typeof it !== 'string')
  const revoked = new Set(operations.inspection.access.policy.rules.revocations)
  const all = reports.flatMap((it) => it.refusals).filter(({ subject }) => !revoked.has(subject))
  const groups = Map.groupBy(all, ({ subject, path, need }) => `${need}${path}\0${subject}`)
  const refusals = Array.from(groups.values(), (same): Refusal => ({
    ...same[0]!,
    count: same.reduce((sum, { count }) => sum + count, 0),
    lastAtMs: Math.max(...same.map(({ lastAtMs }) => lastAtMs)),
  }))
  const omittedCount = reports.reduce((sum, it) => sum + it.omittedCount, 0)
  const unaskedServerIds = ids.filter((_, at) => typeof answers[at] === 'string')
  return { ...boundedRefusals({ refusals, omittedCount }), unaskedServerIds }
}
