/** The type of a node, as the protocol names it. */
import { type GetNodeTypeResponse, nodeTypeNames } from '@quorate/protocol/client/node-type'
import { ttlOf } from './store/node-owner.ts'
import type { Tree } from './tree.ts'

const nameByOwnerKind = {
  none: 'persistent',
  session: 'ephemeral',
  container: 'container',
  ttl: 'ttl',
} as const

export function nodeTypeOf(tree: Tree, node: number): GetNodeTypeResponse {
  const { znodes } = tree
  const name = nameByOwnerKind[tree.ownerKind(node)]
  const ttl = name === 'ttl' ? ttlOf(znodes.ownerHigh(node), znodes.ownerLow(node)) : 0
  return { type: nodeTypeNames.indexOf(name), ttl }
}
