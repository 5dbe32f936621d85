/** Merges the refusals of all members. */
import type { Refusal, RefusalReport } from '@quorate/replica/access/refusals'
import { boundedRefusals } from '@quorate/server/features/diagnosis/access-reports'
import type { ServerParts } from '@quorate/server/features/index'
import { askMember } from '../ensemble/ask-member.ts'
import { memberIdsOf } from '../ensemble/member-poll.ts'

/** Leaves out revoked subjects, which no grant would help. */
export async function ensembleRefusals(
  parts: ServerParts,
): Promise<RefusalReport & { readonly unaskedServerIds: number[] }> {
  const ids = memberIdsOf(parts)
  const answers = await Promise.all(ids.map((id) => askMember(parts, id, { type: 'refusals' })))
  const reports = answers.filter((it) => typeof it !== 'string')
  const revoked = new Set(parts.core.inspection.access.policy.rules.revocations)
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
