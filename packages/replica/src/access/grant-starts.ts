/**
 * Since when each subject has been able to read a path without interruption (ADR 76). A start is a zxid of the root group, or 0 for
 * "always". While grants are not enforced, everyone can read everything.
 */
import type { Zxid } from '@quorate/protocol'
import {
  accessCountsMax,
  type AccessRules,
  type Grant,
  type HistoryCut,
  type StartsCut,
  type User,
} from './access-rules.ts'

export class GrantStarts {
  /** The start of everyone's access to everything. */
  readonly openZxid: Zxid
  readonly #revoked: ReadonlySet<string>
  readonly #usersBySubject = new Map<string, User>()
  readonly #startsBySubject = new Map<string, Map<string, Zxid>>()

  constructor({ mode, users, grants, revocations, starts }: AccessRules) {
    this.openZxid = mode === 'enforce' ? Infinity : (starts?.openSince ?? 0)
    this.#revoked = new Set(revocations)
    for (const user of users) this.#usersBySubject.set(`user:${user.name}`, user)
    for (const { subject, path, since = 0 } of grants) {
      const byPath = this.#startsBySubject.get(subject) ?? new Map<string, Zxid>()
      if (!this.#revoked.has(subject)) this.#startsBySubject.set(subject, byPath.set(path, since))
    }
  }

  /** Undefined if the subject is revoked or is not a user. */
  userOf(subject: string): User | undefined {
    return this.#revoked.has(subject) ? undefined : this.#usersBySubject.get(subject)
  }

  /** The starts of the subject's own grants, by path. */
  ownOf(subject: string): ReadonlyMap<string, Zxid> {
    return this.#startsBySubject.get(subject) ?? none
  }

  /** Includes the grants of everyone and of a user's roles. Infinity if the subject cannot read the path. */
  of(subject: string, path: string): Zxid {
    const user = this.userOf(subject)
    let start = this.openZxid
    for (const top of pathsAtOrAbove(path)) {
      const own = (it: string): Zxid => this.ownOf(it).get(top) ?? Infinity
      start = Math.min(start, own('everyone'), own(subject), user?.since?.[top] ?? Infinity)
      for (const role of rolesOf(user))
        start = Math.min(start, Math.max(own(role), user!.since?.[role] ?? 0))
    }
    return start
  }
}

const none: ReadonlyMap<string, Zxid> = new Map()
const rolesOf = (user?: User): string[] => user?.roles.map((it) => `role:${it}`) ?? []

/** No grant is deeper than 32 levels. */
function pathsAtOrAbove(path: string): string[] {
  const names = path.split('/', 33)
  return names.map((_, at) => names.slice(0, at + 1).join('/') || '/')
}

/** Gives edited rules their starts. Access that continues keeps its start, and all other access starts at the cut. */
export function withStarts(before: AccessRules, edited: AccessRules, cut: HistoryCut): AccessRules {
  const was = new GrantStarts(before)
  let cuts = before.starts?.cuts ?? []
  const orNow = (start: Zxid): Zxid => {
    if (start !== Infinity) return start
    if (Object.keys(cut.zxids).length > 1) cuts = withCut(before.starts?.cuts ?? [], cut)
    return cut.zxids[0]!
  }
  const revoked = new Set(edited.revocations)
  const grants = edited.grants.map(({ subject, path, allow }): Grant => {
    if (revoked.has(subject)) return { subject, path, allow }
    const since = was.ownOf(subject).get(path) ?? orNow(was.of(subject, path))
    return { subject, path, allow, since }
  })
  const users = edited.users.map((user) => {
    const known = was.userOf(`user:${user.name}`)
    const since: Record<string, Zxid> = {}
    for (const role of revoked.has(`user:${user.name}`) ? [] : rolesOf(user))
      since[role] = rolesOf(known).includes(role)
        ? (known!.since?.[role] ?? 0)
        : orNow(was.openZxid)
    return { ...user, since }
  })
  const openSince = edited.mode === 'enforce' ? 0 : orNow(was.openZxid)
  const after = { ...edited, grants, users, starts: { version: 1, openSince, cuts } } as const
  const is = new GrantStarts(after)
  const removed = before.grants.filter(({ subject, path }) => !is.ownOf(subject).has(path))
  for (const { name, since } of users) Object.assign(since, keptStarts(name, removed, was, is))
  return after
}

/** A user who loses one of two ways to a path, as in a move to another role, keeps the earlier start. */
function keptStarts(
  name: string,
  removed: readonly Grant[],
  was: GrantStarts,
  is: GrantStarts,
): Record<string, Zxid> {
  const user = `user:${name}`
  const subjectsIn = (rules: GrantStarts): string[] => [
    'everyone',
    user,
    ...rolesOf(rules.userOf(user)),
  ]
  const [had, has] = [subjectsIn(was), subjectsIn(is)]
  const lost = [
    ...Object.keys(was.userOf(user)?.since ?? {}).filter((it) => it.startsWith('/')),
    ...removed.flatMap(({ subject, path }) => (had.includes(subject) ? path : [])),
    ...had.flatMap((it) => (has.includes(it) ? [] : [...was.ownOf(it).keys()])),
  ]
  const kept: Record<string, Zxid> = {}
  if (lost.length === 0) return kept
  const paths = has.flatMap((it) => [...is.ownOf(it).keys()])
  for (const path of [...lost, ...paths.filter((it) => lost.some((top) => it.startsWith(top)))]) {
    const [earlier, start] = [was.of(user, path), is.of(user, path)]
    if (earlier < start && start !== Infinity) kept[path] = earlier
  }
  return kept
}

/** Beyond the limit, the cut whose neighbours are closest for their age is merged into the next one. */
function withCut(known: readonly StartsCut[], cut: HistoryCut): readonly StartsCut[] {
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
