/** What limits one reader's view of the past of a path in one group, besides ACLs. A gateway sends it to the group as JSON. */
import type { Zxid } from '@quorate/protocol'
import type { Identity } from '@quorate/tree'
import type { EntryMoment } from '../change-journal/chunk.ts'
import type { AccessPolicy } from './access-policy.ts'

export interface PastBounds {
  /** The reader had no grant for the changes up to this zxid, or up to this time. */
  readonly grant?: EntryMoment | undefined
  /** Nobody may read the values in these subtrees that had been replaced or deleted by their zxids. */
  readonly forgotten?: readonly { readonly path: string; readonly zxid: Zxid }[]
}

export function pastBoundsOf(
  policy: AccessPolicy | undefined,
  identities: readonly Identity[],
  path: string,
  group = 0,
): PastBounds {
  return { grant: policy && grantBoundOf(policy, policy.startOf(identities, path), group) }
}

export function isBeforeGrant({ grant }: PastBounds, { zxid, timeMs }: EntryMoment): boolean {
  return grant !== undefined && (zxid <= grant.zxid || timeMs <= grant.timeMs)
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
