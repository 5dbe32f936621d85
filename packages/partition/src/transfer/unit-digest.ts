/** The digest of a unit's paths, data, Stats and ACLs, by which a move compares the copy with the original. */
import type { SubtreeScan } from '@quorate/tree/partition/subtree-scan'
import type { Tree } from '@quorate/tree/tree'

const sliceNodesDefault = 4_000

/**
 * It follows the unit's changes, imports included. Opened before the first page, it never has to walk the copy. The caller closes it.
 */
export class UnitDigest {
  readonly #scan: SubtreeScan

  constructor(tree: Tree, unit: string) {
    this.#scan = tree.scanSubtree(unit)
    this.advance(1)
  }

  /** Walks one slice. Returns the digest of the unit as it is now, or undefined if more slices are needed. */
  advance(nodesMax: number = sliceNodesDefault): string | undefined {
    let left = nodesMax
    this.#scan.advance(() => left-- > 0)
    return this.#scan.digest
  }

  close(): void {
    this.#scan.close()
  }
}
