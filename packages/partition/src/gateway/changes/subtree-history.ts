/** A page of a subtree's history from one group. The client begins with the root group, and reads each group that a page names. */
import { ChangeScope, ChangeStatus } from '@quorate/protocol/client/change-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  emptySubtreePage,
  type SubtreeHistoryRequest,
  subtreePage,
  wantedCountMax,
} from '@quorate/protocol/client/subtree-records'
import { decode } from '@quorate/protocol/jute/codec'
import { mayReadHistory } from '@quorate/replica/change-streams/serving/past-guard'
import { overlaps } from '../../model/owners.ts'
import { rootGroup } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { emptyReply, replyFrame } from '../routing/frames.ts'
import { GroupJournals, unsupported } from './group-journals.ts'
import { subjectOf } from './subject.ts'

/** @returns the reply */
export function* answerSubtreeHistory(
  session: ClientSession,
  { path, before, group, sinceMs, wanted }: SubtreeHistoryRequest,
): Task<Uint8Array> {
  const { shared, lanes } = session
  if (!mayReadHistory(shared.options, session.identities)) return emptyReply(ErrorCode.NoAuth)
  if (subjectOf(shared.patterns, path, ChangeScope.subtree) === undefined)
    return emptyReply(ErrorCode.BadArguments)
  const isFirst = before === null && group === rootGroup && !wanted?.length
  if (isFirst && !(yield* lanes.barrier(group)))
    return replyFrame(subtreePage, emptySubtreePage(ChangeStatus.later))
  const owners = new Set<number>()
  if (isFirst)
    for (const [unit, { group: owner, move }] of shared.placement.units)
      if (overlaps(unit, path)) owners.add(owner).add(move?.from ?? owner)
  const args = {
    path,
    before: before && [...before],
    sinceMs,
    wanted: wanted?.slice(0, wantedCountMax),
  }
  const result = yield* new GroupJournals(session).read(group, 'readSubtreeHistory', args)
  if (result === unsupported) return emptyReply(ErrorCode.Unimplemented)
  if (typeof result === 'number') return replyFrame(subtreePage, emptySubtreePage(result))
  const groups = [...result.groups, ...Array.from(owners, (id) => ({ id, leftAtMs: 0 }))]
  const page = decode(subtreePage, result.payload)
  const policy = shared.accessPolicy()
  const records = page.records.map((it) => ({
    ...it,
    acl: policy.shownAcl(it.acl, session.identities),
  }))
  return replyFrame(subtreePage, { ...page, records, groups })
}
