/** Looks for nodes that need attention before a migration: once in the whole tree, and then among those that are written. */
import type { ShadowReplica } from '@quorate/server/shadow-replica'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { Observations } from './observations.ts'

const root = Buffer.from('/')
const sliceMs = 5
const sequenceWarning = 0.8 * 2 ** 31

export function nodesAfter(tree: Tree, cursor: Uint8Array | undefined): Iterable<number> {
  return tree.znodes.nodesAfter(root, cursor, () => true)
}

export class TreeReview {
  isComplete = false
  readonly #seen: Observations
  readonly #schemes: ReadonlySet<string>
  #cursor: Uint8Array | undefined

  constructor(seen: Observations, schemes: ReadonlySet<string>) {
    this.#seen = seen
    this.#schemes = schemes
  }

  loaded(tree: Tree): void {
    tree.observePaths((_bytes, _start, _end, node) => {
      if (node !== absent) this.#review(tree, node)
    })
  }

  /** Reviews the next slice of the tree. */
  advance(tree: Tree, largeNodes: ShadowReplica['largeNodes']): void {
    const endMs = performance.now() + sliceMs
    for (const node of nodesAfter(tree, this.#cursor)) {
      this.#review(tree, node)
      largeNodes.measure(tree, node)
      if (performance.now() < endMs) continue
      this.#cursor = tree.znodes.pathCopy(node)
      return
    }
    this.isComplete = true
  }

  #review(tree: Tree, node: number): void {
    const { znodes } = tree
    for (const { id } of tree.acl(node)) {
      if (this.#schemes.has(id.scheme)) continue
      const message = `ACLs such as that of ${znodes.pathText(node)} use the scheme "${id.scheme}", which Quorate lacks with these settings. Such entries would grant nothing. Replace them.`
      this.#seen.note({ code: 'ACL_SCHEME_UNKNOWN', message }, id.scheme)
    }
    const createdCount = znodes.cversion(node) >>> 0
    if (createdCount < sequenceWarning) return
    const path = znodes.pathText(node)
    const message = `${path} has used ${createdCount} of its ${2 ** 31} sequence numbers. Recreate it if its children are sequential.`
    this.#seen.note({ code: 'SEQUENCE_NEAR_LIMIT', message }, path)
  }
}
