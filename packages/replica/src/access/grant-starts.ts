/**
 * Since when a reader has been able to read a path without interruption (ADR 76). A start is a zxid of the root group, or 0 for
 * "always". While grants are not enforced, everyone can read everything.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import {
  accessCountsMax,
  type AccessRules,
  type Grant,
  type HistoryCut,
  type Period,
  type StartsCut,
} from './access-rules.ts'

/** The subject of the periods without enforcement. */
const anyone = ''
/** Each hidden change is compared with this many periods at most. */
const earlierCountMax = 64

export interface ReadablePast {
  /** Infinity if the reader has no access now. */
  readonly start: Zxid
  /** When it could read the path, or a subtree of it, before that. */
  readonly earlier: readonly Period[]
}

export class GrantStarts {
  /** Those that have not ended. */
  readonly periods: Period[] = []
  /** By subject and target. A period that has not ended comes first. */
  readonly #periodsBySubject = new Map<string, Map<string, Period[]>>()

  constructor({ mode, users, grants, revocations, starts }: AccessRules) {
    const revoked = new Set(revocations)
    const add = (subject: string, target: string, since = 0): void => {
      if (!revoked.has(subject)) this.periods.push({ subject, target, since, until: Infinity })
    }
    if (mode !== 'enforce') add(anyone, '/', starts?.openSince)
    for (const { subject, path, since } of grants) add(subject, path, since)
    for (const { name, roles, since } of users)
      for (const role of roles) add(`user:${name}`, `role:${role}`, since?.[`role:${role}`])
    for (const period of [...this.periods, ...(starts?.ended ?? [])]) {
      const byTarget = this.#periodsBySubject.get(period.subject) ?? new Map<string, Period[]>()
      byTarget.set(period.target, [...(byTarget.get(period.target) ?? []), period])
      this.#periodsBySubject.set(period.subject, byTarget)
    }
  }

  /** The start of exactly this grant or role, if the subject has it. */
  ownOf(subject: string, target: string): Zxid | undefined {
    const period = this.#periodsBySubject.get(subject)?.get(target)?.[0]
    return period?.until === Infinity ? period.since : undefined
  }

  /** Includes the grants of everyone and of a user's roles. */
  of(subjects: readonly string[], path: string): ReadablePast {
    const periodsOf = (subject: string): Period[] =>
      [...(this.#periodsBySubject.get(subject)?.values() ?? [])].flat()
    const throughRole = (role: Period): Period[] =>
      periodsOf(role.target).map((it) => ({
        ...it,
        since: Math.max(it.since, role.since),
        until: Math.min(it.until, role.until),
      }))
    const periods = [...new Set([anyone, 'everyone', ...subjects])]
      .flatMap(periodsOf)
      .flatMap((it) => (it.target.startsWith('/') ? it : throughRole(it)))
      .filter(({ target }) => isAtOrBelow(path, target) || isAtOrBelow(target, path))
      .toSorted((a, b) => b.since - a.since)
    let start = Infinity
    for (const { target, since, until } of periods)
      if (until >= start && isAtOrBelow(path, target)) start = since
    // What was once open to all stays closed to a later tenant.
    const counts = ({ subject, target, since, until }: Period): boolean =>
      since < Math.min(start, until) &&
      ((subject !== anyone && subject !== 'everyone') || this.ownOf(subject, target) !== undefined)
    return {
      start,
      earlier: start === Infinity ? [] : periods.filter(counts).slice(0, earlierCountMax),
    }
  }
}

/** Gives edited rules their starts. Access that continues keeps its start, and all other access starts at the cut. */
export function withStarts(before: AccessRules, edited: AccessRules, cut: HistoryCut): AccessRules {
  const was = new GrantStarts(before)
  const is = new GrantStarts(edited)
  const zxid = cut.zxids[0]!
  let cuts = before.starts?.cuts ?? []
  const startOf = (subject: string, target: string, path = target): Zxid => {
    if (is.ownOf(subject, target) === undefined) return 0
    const start = was.ownOf(subject, target) ?? was.of([subject], path).start
    if (start !== Infinity) return start
    cuts = withCut(cuts, cut)
    return zxid
  }
  const grants = edited.grants.map((it): Grant => ({ ...it, since: startOf(it.subject, it.path) }))
  const users = edited.users.map((user) => {
    const since: Record<string, Zxid> = {}
    for (const role of user.roles)
      since[`role:${role}`] = startOf(`user:${user.name}`, `role:${role}`, '/')
    return { ...user, since }
  })
  const openSince = startOf(anyone, '/')
  const lost = was.periods.filter(({ subject, target }) => is.ownOf(subject, target) === undefined)
  const revoked = new Set(edited.revocations)
  const ended = [...(before.starts?.ended ?? []), ...lost.map((it) => ({ ...it, until: zxid }))]
    .filter(({ subject }) => !revoked.has(subject))
    .slice(-accessCountsMax.ended)
  if (ended.at(-1)?.until === zxid) cuts = withCut(cuts, cut)
  return { ...edited, grants, users, starts: { version: 1, openSince, ended, cuts } }
}

/** Beyond the limit, the cut whose neighbours are closest for their age is merged into the next one. */
function withCut(known: readonly StartsCut[], cut: HistoryCut): readonly StartsCut[] {
  if (Object.keys(cut.zxids).length === 1) return known
  if (known.some(({ fromZxid }) => fromZxid === cut.zxids[0])) return known
  const cuts = [...known, { ...cut, fromZxid: cut.zxids[0]! }].toSorted(
    (a, b) => a.fromZxid - b.fromZxid,
  )
  if (cuts.length <= accessCountsMax.cuts) return cuts
  const gaps = cuts
    .slice(2)
    .map(
      ({ timeMs }, at) => Math.abs(timeMs - cuts[at]!.timeMs) / (1 + Math.abs(cut.timeMs - timeMs)),
    )
  const at = 1 + gaps.indexOf(Math.min(...gaps))
  return cuts.toSpliced(at, 2, { ...cuts[at + 1]!, fromZxid: cuts[at]!.fromZxid })
}
