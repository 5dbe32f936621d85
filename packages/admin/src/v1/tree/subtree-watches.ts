/** Adds up the watches that all members hold in the subtrees of a path. Each member counts a few thousand per question. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import type { ServerParts } from '@quorate/server/features/index'
import type { TreeUsageQuery } from '../contract/tree-usage.ts'
import { askMember } from '../ensemble/ask-member.ts'
import { isUnreachable, memberIdsOf } from '../ensemble/member-poll.ts'

export interface SubtreeWatches {
  /** The watches at and below each path. */
  readonly countByPath: Map<string, number>
  readonly unaskedServerIds: number[]
  /** Some counts are too low. */
  isPartial: boolean
}

const pathsMax = 20_000
/** A question to another member has at most 1,024 bytes. */
const pathBytesMax = 800
const durationMsMax = 5_000

export async function subtreeWatches(
  parts: ServerParts,
  { path, depth }: TreeUsageQuery,
  signal: AbortSignal,
): Promise<SubtreeWatches> {
  const watches: SubtreeWatches = { countByPath: new Map(), unaskedServerIds: [], isPartial: false }
  const { countByPath, unaskedServerIds } = watches
  const endsAtMs = performance.now() + durationMsMax
  const isTooLong = Buffer.byteLength(JSON.stringify(path)) > pathBytesMax
  const count = async (serverId: number): Promise<unknown> => {
    for (let next = { after: '0', skip: 0 }; !signal.aborted && performance.now() < endsAtMs;) {
      const answer =
        (isTooLong && serverId !== parts.core.inspection.serverId) || isUnreachable(parts, serverId)
          ? 'unreachable'
          : await askMember(parts, serverId, { type: 'watch-counts', path, depth, ...next })
      if (typeof answer === 'string') return unaskedServerIds.push(serverId)
      watches.isPartial ||= answer.isPartial
      // An ancestor precedes its descendants, so it never has the lower count.
      for (const [subtree, added] of answer.counts)
        if (countByPath.size < pathsMax || countByPath.has(subtree))
          countByPath.set(subtree, (countByPath.get(subtree) ?? 0) + added)
        else watches.isPartial = true
      if (answer.next === null) return undefined
      next = answer.next
      await nextIteration()
    }
    return (watches.isPartial = true)
  }
  await Promise.all(memberIdsOf(parts).map(count))
  unaskedServerIds.sort((a, b) => a - b)
  return watches
}
