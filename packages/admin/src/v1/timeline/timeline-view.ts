/** The members' records of roles and events, in the form of the API. */
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { earlierRunsIn } from '@quorate/server/features/diagnosis/earlier-runs'
import type { ServerDiagnosis } from '@quorate/server/features/diagnosis/server-diagnosis'
import {
  addressesOf,
  type ElectionEvent,
  type StallEvent,
} from '@quorate/server/features/diagnosis/server-events'
import { wallTimeOf } from '@quorate/server/features/diagnosis/wall-time'
import type { Election, Stall, Timeline } from '../contract/timeline.ts'
import type { MemberRecord } from './member-records.ts'
import { mergedElections, mergedMembershipChanges } from './merged-events.ts'
import { isBeforeStart, mergedRoles } from './merged-roles.ts'

export function timelineView(
  diagnosis: ServerDiagnosis,
  records: readonly MemberRecord[],
): Timeline {
  const { serverId, startedAtMs, membership } = diagnosis
  const nowMs = Math.floor(performance.now())
  const periods = mergedRoles(records, nowMs)
  const changes = mergedMembershipChanges(records)
  const account = { periods, changes, nowMs, hasRunBefore: earlierRunsIn(diagnosis.replica.tree) }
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
        ...(isBeforeStart(period, account) && { isBeforeStart: true }),
      })),
    elections: mergedElections(records).map((it) => ({
      ...electionView(it),
      serverId: it.serverId,
    })),
    membershipChanges: changes.map((change) => ({
      at: wallTimeOf(change.atMs),
      version: `0x${formatZxid(change.version)}`,
      added: [...change.added],
      removed: [...change.removed],
      changed: [...change.changed],
    })),
    stalls: diagnosis.events.stalls().map(stallView),
    members: records.map(({ serverId: id, events, problem = null }) => ({
      id,
      startedAt: events === undefined ? null : wallTimeOf(events.startedAtMs),
      stalls: events?.stalls.map(stallView) ?? [],
      problem,
    })),
    addresses: [
      ...changes.flatMap(({ previous, atMs }) =>
        previous.map((it) => ({ ...it, to: wallTimeOf(atMs) })),
      ),
      ...addressesOf(membership).map((it) => ({ ...it, to: null })),
    ],
  }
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
