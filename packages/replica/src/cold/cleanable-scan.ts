/** One pass over the containers or TTL nodes of a tree, in pages. A stored tree loads each page ahead. */
import { absent } from '@quorate/tree/store/node-store'
import type { CleanableKind } from '@quorate/tree/store/owner-index'
import type { Tree } from '@quorate/tree/tree'
import type { ColdReads, Load } from './cold-reads.ts'

const pathsPerPage = 256
const nodesPerMemoryPage = 4_096

export class CleanableScan {
  readonly #tree: Tree
  readonly #cold: ColdReads | undefined
  readonly #loaded: () => void
  /** The node kinds (container, TTL) that remain to be scanned, the current one first. */
  #kinds: readonly CleanableKind[]
  #cursor: Uint8Array | undefined
  #paths: readonly Uint8Array[] | undefined
  #nodes: Iterator<number> | undefined
  #load: Load | undefined

  /** @param loaded is called when {@link isWaiting} ends */
  constructor(
    { tree, cold }: { readonly tree: Tree; readonly cold: ColdReads | undefined },
    kinds: readonly CleanableKind[],
    loaded: () => void,
  ) {
    this.#tree = tree
    this.#cold = cold
    this.#kinds = kinds.filter((kind) => tree.znodes.cleanableCount(kind) > 0)
    this.#loaded = loaded
  }

  get isWaiting(): boolean {
    return this.#load?.isDone === false
  }

  get isComplete(): boolean {
    return this.#kinds.length === 0 && this.#paths === undefined
  }

  /**
   * Visits the next page if it is loaded, or else starts to load it. The page stays cached until the next call or {@link release}.
   * @param visit may be given a node twice, or one that has been replaced by a node of another kind
   */
  advance(visit: (node: number) => void): void {
    const { znodes } = this.#tree
    if (this.#cold === undefined) return this.#advanceInMemory(visit)
    if (this.#paths === undefined && this.#kinds.length > 0) this.#loadPage(this.#cold)
    if (this.isWaiting) return
    for (const path of this.#paths ?? []) {
      const node = znodes.find(path, 0, path.length)
      if (node !== absent) visit(node)
    }
    this.#paths = undefined
  }

  release(): void {
    this.#load?.release()
    this.#load = undefined
  }

  #advanceInMemory(visit: (node: number) => void): void {
    this.#nodes ??= this.#nodesInMemory()
    for (let i = 0; i < nodesPerMemoryPage && !this.isComplete; i++) {
      const next = this.#nodes.next()
      if (next.done === true) this.#kinds = []
      else visit(next.value)
    }
  }

  /** The iteration follows changes to the tree, so the count keeps new nodes from prolonging it. */
  *#nodesInMemory(): Iterator<number> {
    const { znodes } = this.#tree
    for (const kind of this.#kinds) {
      let left = znodes.cleanableCount(kind)
      for (const node of znodes.cleanableNodes(kind)) {
        if (left-- === 0) break
        yield node
      }
    }
  }

  #loadPage(cold: ColdReads): void {
    this.release()
    const page = this.#tree.znodes.cleanablePage(this.#kinds[0]!, this.#cursor, pathsPerPage)
    this.#cursor = page.next
    if (page.next === undefined) this.#kinds = this.#kinds.slice(1)
    this.#paths = page.paths
    this.#load = cold.load(page.paths, () => {
      // For a cached page this runs before `#load` is assigned. The caller has not waited then, and needs no notification.
      if (this.#load !== undefined) this.#loaded()
    })
  }
}
