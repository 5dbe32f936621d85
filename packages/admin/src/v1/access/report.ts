/** What enforcing the present grants would refuse: the recorded requests, and the watches and ephemeral nodes that sessions hold now. */
import { setImmediate as yieldToLoop } from 'node:timers/promises'
import { ZooKeeperError } from '@quorate/client'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { parentOf } from '@quorate/protocol/client/path-relations'
import type { AccessRules } from '@quorate/replica/access/access-rules'
import { lastingPathOf, patchOf } from '@quorate/replica/access/change-effect'
import type { Refusal } from '@quorate/replica/access/refusals'
import type { ServerParts } from '@quorate/server/features/index'
import type { AccessReport, GrantKey } from '../contract/access.ts'
import type { UserClient } from '../users/user-client.ts'
import { ensembleRefusals } from './ensemble-refusals.ts'
import { openRisks } from './open-risks.ts'
import { type Need, proposeGrants } from './proposals.ts'
import { impactOf, type Survey, surveyMembers } from './survey.ts'

type Held = Refusal & Need

/** Of each kind. Proposals are calculated without a pause. */
const heldMax = 512
const lookupMs = 3_000

export async function accessReport(
  parts: ServerParts,
  rules: AccessRules,
  zk: UserClient,
): Promise<AccessReport> {
  const [risks, recorded, survey] = await Promise.all([
    openRisks(parts),
    ensembleRefusals(parts),
    surveyMembers(parts, patchOf(rules, { mode: 'enforce' })!),
  ])
  const { held, omittedCount } = await heldNeeds(survey)
  const refusals = sorted([...recorded.refusals, ...(await withStandbys(held, zk))])
  const coverage = Array.from(survey.recordingSinceMsById, ([serverId, sinceMs]) => ({
    serverId,
    since: sinceMs === undefined ? null : formatTime(sinceMs),
  }))
  return {
    mode: rules.mode,
    refusals: refusals.map((it) => ({ ...it, lastAt: formatTime(it.lastAtMs) })),
    proposals: sorted(proposeGrants(refusals, rules)),
    omittedCount: recorded.omittedCount + omittedCount,
    unaskedServerIds: recorded.unaskedServerIds,
    coverage: coverage.toSorted((a, b) => a.serverId - b.serverId),
    openRisks: risks,
    impact: impactOf(survey, recorded.refusals),
  }
}

/** Merges the sessions of each subject. One numbered node stands for its siblings. */
async function heldNeeds({
  sessions,
}: Survey): Promise<{ readonly held: Held[]; readonly omittedCount: number }> {
  const byKind = { ephemeral: new Map<string, Held>(), watch: new Map<string, Held>() }
  const lastAtMs = Date.now()
  let omittedCount = 0
  for (const [at, { subjects, effect }] of sessions.entries()) {
    if (at % 128 === 127) await yieldToLoop()
    omittedCount += effect?.omittedCount ?? 0
    for (const need of effect?.needs ?? []) {
      const subject = subjects[0]!
      const merged = byKind[need.holds]
      const key = `${lastingPathOf(need.path)}\0${subject}`
      const count = need.count + (merged.get(key)?.count ?? 0)
      if (merged.size < heldMax || merged.has(key))
        merged.set(key, { ...need, subject, count, lastAtMs })
      else omittedCount += count
    }
  }
  return { held: [...byKind.ephemeral.values(), ...byKind.watch.values()], omittedCount }
}

/**
 * A client that watches an ephemeral node with a fixed name may be waiting to create that node, as Hadoop's standby does. One that also
 * watches the parent is following a list of members.
 */
async function withStandbys(held: readonly Held[], zk: UserClient): Promise<Held[]> {
  const watches = held.filter(({ holds }) => holds === 'watch')
  const watched = new Set(watches.map(({ path, subject }) => `${path}\0${subject}`))
  const candidates = new Set(
    watches.filter(
      ({ path, subject }) =>
        lastingPathOf(path) === path && !watched.has(`${parentOf(path)}\0${subject}`),
    ),
  )
  const ephemerals = new Set<string>()
  const paths = new Set(Array.from(candidates, ({ path }) => path)).values()
  const lookUp = async (): Promise<void> => {
    try {
      for (const path of paths)
        if ((await zk.exists(path, { deadlineMs: lookupMs }))?.ephemeralOwner) ephemerals.add(path)
    } catch (error) {
      // The survey names a partition group that is unavailable.
      if (!(error instanceof ZooKeeperError)) throw error
    }
  }
  await Promise.all(Array.from({ length: 64 }, lookUp))
  return held.map((it) => ({ ...it, isStandby: candidates.has(it) && ephemerals.has(it.path) }))
}

export function sorted<Row extends GrantKey>(rows: readonly Row[]): Row[] {
  return rows.toSorted((a, b) => compare(a.subject, b.subject) || compare(a.path, b.path))
}

export function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}
