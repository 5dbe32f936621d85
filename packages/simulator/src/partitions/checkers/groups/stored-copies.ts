/** Compares what a replica holds at the end of a run with the combined tree. */
import type { GroupId } from '@quorate/partition/model/records'
import type { Checker } from '../../../checkers/checker.ts'
import type { NodeView, TreeView } from '../../../history/tree-view.ts'
import type { CombinedChronicle } from '../../model/combined-chronicle.ts'
import { unitOf } from '../../model/units.ts'

const fields: readonly (keyof NodeView)[] = [
  'data',
  'czxid',
  'mzxid',
  'pzxid',
  'ctime',
  'mtime',
  'version',
  'cversion',
  'aversion',
  'owner',
]

/**
 * A replica holds exactly the nodes of its group's units (movable subtrees), with their Stats, sequence counters and owners. The root group
 * also holds the top node of every unit, and a data group holds placeholders for the ancestors of its units.
 */
export function storedCopies(chronicle: CombinedChronicle, group: GroupId): Checker {
  return {
    name: 'stored-copies',
    reads: ['settled'],
    observe(observation) {
      if (observation.type !== 'settled') return undefined
      const problem = copyProblem(chronicle, group, observation.view)
      return problem && `${observation.server} ${problem}`
    },
  }
}

function copyProblem(
  chronicle: CombinedChronicle,
  group: GroupId,
  { nodes }: TreeView,
): string | undefined {
  for (const [path, expected] of chronicle.tree.nodes) {
    const unit = unitOf(path)
    const isOwned = chronicle.ownerOf(unit) === group
    const found = nodes.get(path)
    if (found === undefined && (isOwned || (group === 0 && path === unit))) return `lacks ${path}`
    if (found === undefined || !isOwned || path === '/') continue
    const field = fields.find((name) => found[name] !== expected[name])
    if (field !== undefined)
      return `has ${field} ${found[field]} at ${path} instead of ${expected[field]}`
  }
  for (const path of nodes.keys()) {
    const unit = unitOf(path)
    if (unit === undefined && group !== 0) continue
    const isKept = chronicle.ownerOf(unit) === group || (group === 0 && path === unit)
    if (!isKept || !chronicle.tree.nodes.has(path)) return `has the leftover ${path}`
  }
  return undefined
}
