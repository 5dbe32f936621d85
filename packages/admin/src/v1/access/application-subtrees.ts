/**
 * Finds the subtree of an application that holds or awaits an ephemeral node. A standby that takes over writes nodes that no report has
 * seen, so this is the largest subtree, below the root, that no other application uses.
 *
 * Addresses, certificates and Kerberos principals often name one host each. Those that contend in one place count as one application.
 */
import { type Grant, lastingPathOf, parentOf } from '@quorate/replica/internal'
import type { GrantKey } from '../contract/access.ts'
import { isWithin, prefixesOf } from './paths.ts'

export interface ApplicationSubtree extends Grant {
  /** False if other applications use it too. It is then only what the node itself needs. */
  readonly isExclusive: boolean
}

export function applicationSubtrees(
  nodes: readonly GrantKey[],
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
      (allow === 'write' || !(isWithin(path, parent) || isWithin(parent, path)))
    const prefixes = prefixesOf(parent).slice(1)
    // Another host of the application may have its grant already.
    const top =
      prefixes.findLast((path) => writable.has(placeOf({ ...contenders[0]!, path }))) ??
      prefixes.find((it) => usesWithin.get(it)?.some(isForeign) !== true)
    return contenders.map(({ subject, path }) => ({
      subject,
      path: top ?? lastingPathOf(path),
      allow: 'write' as const,
      isExclusive: top !== undefined,
    }))
  })
}

/** The same for all hosts of one scheme. */
function placeOf({ subject, path }: GrantKey): string {
  return `${path}\0${/^(?:ip|x509|sasl):/.exec(subject)?.[0] ?? subject}`
}
