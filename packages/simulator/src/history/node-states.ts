/** Searches the states that a node had during a range of zxids, any of which a reader could have seen. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ModelNode, NodeState } from './model-tree.ts'

/** Before its first state, a node does not exist. */
const before: NodeState = { zxid: 0, node: undefined }

export interface Span {
  readonly from: Zxid
  readonly to: Zxid
}

/**
 * The index of the first state, from `start` on, that satisfies `isSo` and was current during the span. Both ends are inclusive.
 * @param states all states of the node, oldest first. They are indexed from 1, and index 0 stands for the time before them.
 * @returns undefined if there is no such state
 */
export function firstState(
  states: readonly NodeState[],
  { from, to }: Span,
  isSo: (node: ModelNode | undefined) => boolean,
  start = 0,
): number | undefined {
  for (let at = start; at <= states.length; at++) {
    const { zxid, node } = at === 0 ? before : states[at - 1]!
    const next = states[at]
    if (zxid > to) return undefined
    if ((next === undefined || next.zxid > from) && isSo(node)) return at
  }
  return undefined
}
