/** The size of a unit, from the totals that the tree keeps for every node. */
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { findNode } from '../rules/unit-pins.ts'

export interface UnitSize {
  /** Includes the top node: 0 if the unit is absent, 1 for a stub. */
  readonly nodeCount: number
  readonly dataBytes: number
}

/** Costs one lookup. */
export function unitSize(tree: Tree, unit: string): UnitSize {
  const { znodes } = tree
  const top = findNode(tree, unit)
  if (top === absent) return { nodeCount: 0, dataBytes: 0 }
  return { nodeCount: 1 + znodes.descendantCount(top), dataBytes: znodes.subtreeBytes(top) }
}
