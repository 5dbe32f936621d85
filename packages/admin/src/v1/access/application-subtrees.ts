/**
 * Finds the subtree of an application that holds or awaits an ephemeral node. A standby that takes over writes nodes that no report has
 * seen, so this is the largest subtree, below the root, that no other application uses.
 *
 * Addresses, certificates and the principals of a Kerberos service often name one host each. Those that contend in one place count as
 * one application, unless each also writes a subtree of its own.
 */
import { isAtOrBelow, parentOf, prefixesOf } from '@quorate/protocol/client/path-relations'
import type { Grant } from '@quorate/replica/access/access-rules'
import { lastingPathOf } from '@quorate/replica/access/change-effect'
import type { GrantKey } from '../contract/access.ts'

export interface Contender extends GrantKey {
  /** It only watches the node, and may create it once it is gone. */
  readonly isStandby?: boolean
}

export interface ApplicationSubtree extends Grant {
  /** False if other applications use it too. It is then only what the node itself needs. */
  readonly isExclusive: boolean
  readonly note: string
}

const hostPattern = /^(?:ip:|x509:|sasl:[^/]*\/)/

export function applicationSubtrees(
  nodes: readonly Contender[],
  granted: readonly Grant[],
  needed: readonly Grant[],
): ApplicationSubtree[] {
  const writable = new Set(granted.filter(({ allow }) => allow === 'write').map(placeOf))
  const usesWithin = new Map<string, Grant[]>()
  for (const use of [...granted, ...needed])
    for (const it of prefixesOf(use.path))
      (usesWithin.get(it) ?? usesWithin.set(it, []).get(it)!).push(use)
  const contests = Map.groupBy(nodes, ({ subject, path }) =>
    placeOf({ subject, path: parentOf(path) }),
  )
  return [...contests.values()].flatMap((contenders) => {
    const parent = parentOf(contenders[0]!.path)
    const subjects = new Set(contenders.map(({ subject }) => subject))
    // Whoever only reads the contested nodes observes this application.
    const isForeign = ({ subject, path, allow }: Grant): boolean =>
      !subjects.has(subject) &&
      (allow === 'write' || !(isAtOrBelow(path, parent) || isAtOrBelow(parent, path)))
    let boundary: string | undefined
    const isOwn = (prefix: string): boolean => {
      const uses = usesWithin.get(prefix) ?? []
      const other = uses.find(isForeign)
      if (other)
        boundary = `It leaves out the rest of ${prefix}, because ${other.subject} uses ${other.path}.`
      return !other && (subjects.size === 1 || prefix === parent || !isDivided(prefix, uses))
    }
    const prefixes = prefixesOf(parent).slice(1)
    // Another host of the application may have its grant already.
    const top =
      prefixes.findLast((path) => writable.has(placeOf({ ...contenders[0]!, path }))) ??
      prefixes.find(isOwn)
    return contenders
      .filter(({ isStandby }) => top !== undefined || isStandby !== true)
      .map((it) => ({
        subject: it.subject,
        path: top ?? lastingPathOf(it.path),
        allow: 'write' as const,
        isExclusive: top !== undefined,
        note: noteOf(it, boundary),
      }))
  })
}

/** Whether no one subject writes in all the children of `top` that are written in. */
function isDivided(top: string, uses: readonly Grant[]): boolean {
  const depth = top.split('/').length
  const childCountOf = (some: readonly Grant[]): number =>
    new Set(some.map(({ path }) => path.split('/')[depth])).size
  const writes = uses.filter(({ allow, path }) => allow === 'write' && path !== top)
  const counts = Array.from(Map.groupBy(writes, ({ subject }) => subject).values(), childCountOf)
  return Math.max(0, ...counts) < childCountOf(writes)
}

function noteOf({ subject, path, isStandby }: Contender, boundary: string | undefined): string {
  const sentences = [
    isStandby === true
      ? `The client watches the ephemeral node ${path}, as a standby does. If it only observes, allow it to read that instead.`
      : `The client holds an ephemeral node in ${parentOf(path)}.`,
    "Check that this is its application's whole subtree, and no more.",
    boundary,
    hostPattern.test(subject) && 'Each host of the application needs this grant.',
  ]
  return sentences.filter(Boolean).join(' ')
}

/** The same for all hosts of one kind. */
function placeOf({ subject, path }: GrantKey): string {
  return `${path}\0${hostPattern.exec(subject)?.[0] ?? subject}`
}
