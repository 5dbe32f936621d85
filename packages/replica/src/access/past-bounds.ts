/** What limits one reader's view of the past of a path in one group, besides ACLs. A gateway sends it to the group as JSON. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import type { Identity } from '@quorate/tree/acl/identity'
import type { EntryMoment } from '../change-journal/chunk.ts'
import type { AccessPolicy } from './access-policy.ts'
import type { Period } from './access-rules.ts'

export interface PastBounds {
  /** The reader had no grant for the changes up to this zxid, or up to this time. */
  readonly grant?: EntryMoment | undefined
  /** The exceptions to that, in this group's zxids. */
  readonly earlier?: readonly Period[]
  /** Nobody may read the values in these subtrees that had been replaced or deleted by their zxids. */
  readonly forgotten?: readonly { readonly path: string; readonly zxid: Zxid }[]
}

export function pastBoundsOf(
  policy: AccessPolicy | undefined,
  identities: readonly Identity[],
  path: string,
  group = 0,
): PastBounds {
  if (policy === undefined) return {}
  const past = policy.pastOf(identities, path)
  const earlier = past.earlier.flatMap((it) => {
    const since = grantBoundOf(policy, it.since, group)?.zxid ?? 0
    const end =
      group === 0
        ? it.until
        : policy.rules.starts!.cuts.find(({ zxids }) => zxids[0] === it.until)?.zxids[group]
    const until = it.until >= past.start ? Number.MAX_SAFE_INTEGER : end
    return since < 0 || until === undefined ? [] : { ...it, since, until }
  })
  return { grant: grantBoundOf(policy, past.start, group), earlier }
}

/** Whether the reader had no grant for a change. Without the change's path, the exceptions are ignored. */
export function isBeforeGrant(
  { grant, earlier = [] }: PastBounds,
  { zxid, timeMs }: EntryMoment,
  path?: string,
): boolean {
  if (grant === undefined || (zxid > grant.zxid && timeMs > grant.timeMs)) return false
  return (
    !path ||
    !earlier.some((it) => it.since < zxid && zxid <= it.until && isAtOrBelow(path, it.target))
  )
}

function grantBoundOf({ rules }: AccessPolicy, start: Zxid, group: number): PastBounds['grant'] {
  if (start === 0) return undefined
  if (group === 0 || start === Infinity)
    return { zxid: Math.min(start, Number.MAX_SAFE_INTEGER), timeMs: -1 }
  const cut = rules.starts?.cuts.find((it) => it.fromZxid <= start && start <= it.zxids[0]!)
  const zxid = cut?.zxids[group]
  // A group that the cut lacks was added later.
  return zxid === undefined ? undefined : { zxid, timeMs: zxid < 0 ? cut!.timeMs : -1 }
}
