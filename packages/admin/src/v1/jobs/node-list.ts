import type { NodeList } from '../contract/undo.ts'

const listedMax = 100

/** The first nodes of a preview, and their number. */
export function listOf(nodes: NodeList['first']): NodeList {
  return { count: nodes.length, first: nodes.slice(0, listedMax) }
}
