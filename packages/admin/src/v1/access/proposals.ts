/**
 * Proposes a few grants from refusals: tight ones for requests and watches, and the application's subtree for ephemeral nodes.
 *
 * 1. The proposals allow every refusal.
 * 2. Paths are merged only within a subtree that no other application uses or is granted, and never into the root.
 * 3. A proposal for the root replaces no other, so an administrator can leave it out.
 */
import { ancestorsOf, isAtOrBelow, prefixesOf } from '@quorate/protocol/client/path-relations'
import { type AccessRules, type Grant, isUserName } from '@quorate/replica/access/access-rules'
import { type HeldKind, lastingPathOf } from '@quorate/replica/access/change-effect'
import type { Refusal } from '@quorate/replica/access/refusals'
import type { GrantKey, GrantProposal } from '../contract/access.ts'
import { applicationSubtrees, type Contender } from './application-subtrees.ts'

export interface Need extends Contender, Pick<Refusal, 'need'> {
  readonly holds?: HeldKind | undefined
}

const watchNote =
  'The client waits on a watch. If it writes when it wakes, as the consumer of a queue does, allow write.'
const system: Grant = { subject: 'the ensemble', path: '/zookeeper', allow: 'write' }

export function proposeGrants(refusals: readonly Need[], rules: AccessRules): GrantProposal[] {
  const needs = refusals.map((it) => ({ ...it, subject: it.subject.replace(/^digest:/, 'user:') }))
  const bySubject = Map.groupBy(needs, ({ subject }) => subject)
  const observed = Array.from(bySubject, ([subject, own]) => neededGrants(subject, own))
  const granted = [system, ...rules.grants]
  const contested = [
    ...needs.filter((it) => it.isStandby),
    ...needs.filter((it) => it.holds === 'ephemeral'),
  ]
  const subtrees = applicationSubtrees(contested, granted, observed.flat())
  const subtreesBySubject = Map.groupBy(subtrees, ({ subject }) => subject)
  // The note of an owner replaces that of a standby.
  const subtreeByKey = new Map(subtrees.map((it) => [keyOf(it), it]))
  const watched = new Set(
    needs.flatMap(({ subject, path, holds }) =>
      holds === 'watch' ? prefixesOf(path).map((it) => keyOf({ subject, path: it })) : [],
    ),
  )
  const needed = observed.map((own) => [...own, ...(subtreesBySubject.get(own[0]!.subject) ?? [])])
  const otherWithin = otherSubjects([...granted, ...needed.flat()], prefixesOf)
  const otherGranted = otherSubjects(granted, (path) => [path])
  const ownSubtreeOf = ({ subject, path }: Grant): string => {
    for (const prefix of prefixesOf(path).slice(1)) {
      if (otherGranted(subject, prefix) !== undefined) break
      if (otherWithin(subject, prefix) === undefined) return prefix
    }
    return path
  }
  const proposals = needed.flatMap((grants) =>
    uncovered([...Map.groupBy(grants, ownSubtreeOf).values()].flatMap(merged)),
  )
  const otherBelow = otherSubjects([...granted, ...proposals], ancestorsOf)
  const otherOwner = otherSubjects(
    rules.grants.filter(({ allow }) => allow === 'write'),
    (path) => [path],
  )
  const names = new Set(rules.users.map(({ name }) => name))
  return proposals.map(({ subject, path, allow }) => {
    const grant = { subject, path, allow }
    const name = grant.subject.startsWith('user:') ? grant.subject.slice(5) : undefined
    if (name !== undefined && !isUserName(name))
      return { ...grant, warning: 'No user can have this name. Give the client another login.' }
    const missingUser = name === undefined || names.has(name) ? undefined : name
    const subtree = subtreeByKey.get(keyOf(grant))
    const other =
      (subtree?.isExclusive ? undefined : otherBelow(subject, path)) ??
      prefixesOf(grant.path)
        .slice(1)
        .map((it) => otherOwner(grant.subject, it))
        .findLast(Boolean)
    return {
      ...grant,
      missingUser,
      warning: warningOf(grant, other),
      note:
        subtree?.note ?? (allow === 'read' && watched.has(keyOf(grant)) ? watchNote : undefined),
    }
  })
}

function keyOf({ subject, path }: GrantKey): string {
  return `${path}\0${subject}`
}

/** Any grant lets its subject probe the nodes above it, and a write grant lets it create them. */
function neededGrants(subject: string, needs: readonly Need[]): Grant[] {
  const grants: Grant[] = []
  const belowByPath = new Map<string, Grant>()
  for (const { path, need } of needs.toSorted((a, b) => b.path.length - a.path.length)) {
    const below = need === 'probe' || need === 'parent' ? belowByPath.get(path) : undefined
    const allow = need === 'probe' || need === 'read' ? 'read' : 'write'
    const grant = { subject, path: below?.path ?? lastingPathOf(path), allow } as const
    grants.push(grant)
    for (const it of ancestorsOf(grant.path))
      if (allow === 'write' || !belowByPath.has(it)) belowByPath.set(it, grant)
  }
  return grants
}

const common = (some: readonly Grant[]): Grant[] =>
  some.slice(0, 1).map((first) => ({
    ...first,
    path: prefixesOf(first.path).findLast((top) =>
      some.every(({ path }) => isAtOrBelow(path, top)),
    )!,
  }))

/** One grant for the writes, and one for the reads unless the first covers them. */
function merged(grants: readonly Grant[]): Grant[] {
  const writes = common(grants.filter(({ allow }) => allow === 'write'))
  const reads = grants.filter(({ path }) => !writes.some((it) => isAtOrBelow(path, it.path)))
  return [...writes, ...common(reads)]
}

function uncovered(grants: readonly Grant[]): Grant[] {
  const keys = new Set(grants.map(({ allow, path }) => allow + path))
  return grants.filter(
    ({ allow, path }) =>
      !ancestorsOf(path).some(
        (it) => it !== '/' && (keys.has(`write${it}`) || keys.has(allow + it)),
      ),
  )
}

function warningOf({ path, allow }: Grant, other: string | undefined): string | undefined {
  if (path === '/')
    return "The client has used / itself, but this covers every application's nodes."
  if (allow === 'write' && isAtOrBelow(path, system.path))
    return 'This lets the client change quotas or the ensemble.'
  return other && `This also covers the nodes of ${other}.`
}

/** Indexes the grants by `pathsOf`. The result finds a subject, other than the given one, under a path. */
function otherSubjects(
  grants: readonly Grant[],
  pathsOf: (path: string) => readonly string[],
): (subject: string, path: string) => string | undefined {
  const subjectsByPath = new Map<string, Set<string>>()
  for (const { subject, path } of grants)
    for (const it of pathsOf(path))
      subjectsByPath.set(it, (subjectsByPath.get(it) ?? new Set<string>()).add(subject))
  return (subject, path) => {
    const [first, second] = subjectsByPath.get(path) ?? []
    return first === subject ? second : first
  }
}
