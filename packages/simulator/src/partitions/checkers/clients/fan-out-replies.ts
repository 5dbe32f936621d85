/**
 * Checks the replies that are assembled from several groups. They are not atomic, so they lie between two bounds: the nodes that
 * existed all the time while the request could have been served, and those that existed at any moment of it.
 */
import type { Replied } from '../../../history/observation.ts'
import type { CombinedNode, CombinedTree } from '../../model/combined-tree.ts'
import { isAtOrBelow } from '../../model/units.ts'

/** @param floor the position in the combined commit history of the oldest state that the reply may show */
export function fanOutProblem(
  tree: CombinedTree,
  { operation, answer, session }: Replied,
  floor: number,
): string | undefined {
  if (operation?.type === 'getAllChildrenNumber') {
    const { path: top } = operation
    const { always, ever } = bounds(tree, floor, (path) => path !== top && isAtOrBelow(path, top))
    const { count = -1 } = answer
    if (count >= always.length && count <= ever.length) return undefined
    return `it counts ${count} nodes, but there were between ${always.length} and ${ever.length}`
  }
  if (operation?.type !== 'getEphemerals') return undefined
  const { always, ever } = bounds(tree, floor, (_, { owner }) => owner === session)
  const { children: paths = [] } = answer
  const missing = always.find((path) => !paths.includes(path))
  if (missing !== undefined) return `it omits ${missing}`
  const extra = paths.find((path, at) => !ever.includes(path) || paths.indexOf(path) !== at)
  return extra && `it lists ${extra} once too often`
}

function bounds(
  tree: CombinedTree,
  floor: number,
  counts: (path: string, node: CombinedNode) => boolean,
): { readonly always: readonly string[]; readonly ever: readonly string[] } {
  const always: string[] = []
  const ever: string[] = []
  for (const path of tree.everyPath()) {
    const counted = tree
      .spansOf(path)
      .filter(({ to }) => to >= floor)
      .map(({ node }) => node !== undefined && counts(path, node))
    if (counted.includes(true)) ever.push(path)
    if (!counted.includes(false)) always.push(path)
  }
  return { always, ever }
}
