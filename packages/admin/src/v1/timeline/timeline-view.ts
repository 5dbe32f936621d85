/** The server's record of events, in the form of the API. */
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { Member } from '@quorate/consensus/quorum/member'
import type { ServerDiagnosis } from '@quorate/server/features/diagnosis/server-diagnosis'
import type { ElectionEvent, StallEvent } from '@quorate/server/features/diagnosis/server-events'
import { shownAddressOf } from '@quorate/consensus/quorum/server-label'
import type { Election, Stall, Timeline } from '../contract/timeline.ts'
import type { MemberRoles } from './member-roles.ts'
import { wallTimeOf } from './wall-time.ts'

export function timelineView(diagnosis: ServerDiagnosis, others: MemberRoles): Timeline {
  const { serverId, events, roles, startedAtMs, membership } = diagnosis
  const nowMs = Math.floor(performance.now())
  const periods = others.complete(roles.periods(nowMs), nowMs)
  const unseen = [...(membership?.memberById.keys() ?? [])]
    .filter((id) => !periods.some((period) => period.serverId === id))
    .map((id) => ({ serverId: id, role: 'unknown' as const, fromMs: startedAtMs, toMs: undefined }))
  return {
    serverId,
    since: wallTimeOf(startedAtMs),
    now: wallTimeOf(nowMs),
    roles: [...periods, ...unseen]
      .toSorted((a, b) => a.fromMs - b.fromMs)
      .map((period) => ({
        serverId: period.serverId,
        role: period.role,
        from: wallTimeOf(period.fromMs),
        to: period.toMs === undefined ? null : wallTimeOf(period.toMs),
      })),
    elections: events.elections().map(electionView),
    membershipChanges: events.membershipChanges().map((change) => ({
      at: wallTimeOf(change.atMs),
      version: `0x${formatZxid(change.version)}`,
      added: [...change.added],
      removed: [...change.removed],
      changed: [...change.changed],
    })),
    stalls: events.stalls().map(stallView),
    addresses: [
      ...events.membershipChanges().flatMap((it) => addressSpans(it.previous, wallTimeOf(it.atMs))),
      ...addressSpans(membership?.memberById.values(), null),
    ],
  }
}

function addressSpans(
  members: Iterable<Member> | undefined,
  to: number | null,
): NonNullable<Timeline['addresses']> {
  return [...(members ?? [])].flatMap((member) => {
    const address = shownAddressOf(member)
    return address === undefined ? [] : { serverId: member.id, address, to }
  })
}

export function electionView(election: ElectionEvent): Election {
  const { startedAtMs, cause, reason, previous, result } = election
  return {
    startedAt: wallTimeOf(startedAtMs),
    durationMs: result === undefined ? null : result.atMs - startedAtMs,
    cause,
    reason,
    previousLeaderId: previous?.leaderId ?? null,
    previousEpoch: previous?.epoch ?? null,
    leaderId: result?.leaderId ?? null,
    epoch: result?.epoch ?? null,
  }
}

export function stallView({ kind, startedAtMs, durationMs }: StallEvent): Stall {
  return { kind, startedAt: wallTimeOf(startedAtMs), durationMs }
}
