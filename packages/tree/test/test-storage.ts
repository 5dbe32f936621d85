/**
 * Creates the trees of this package's tests. With `TREE_STORAGE=stored` they live in a key-value store behind a cache of a few nodes,
 * so the same assertions cover both storage modes. `stored/tree-suite.test.ts` runs them that way.
 */
import assert from 'node:assert/strict'
import { MemoryStoreDirectory } from '../src/stored/ports/memory-store-directory.ts'
import { Tree, type TreeOptions } from '../src/tree.ts'

const storage = process.env['TREE_STORAGE'] ?? 'memory'
assert.match(storage, /^(memory|stored)$/, 'TREE_STORAGE')

export const isStored: boolean = storage === 'stored'

/** About four nodes. */
const cacheBytes = 1_024

/** Before each transaction it takes the next step of a flush and evicts, so transactions find nodes dirty, frozen, stored and cached. */
class FlushingTree extends Tree {
  readonly #steps: (() => void)[]

  constructor(options: TreeOptions) {
    const steps: (() => void)[] = []
    const store = new MemoryStoreDirectory({ defer: (step) => void steps.push(step) }).create()
    super({ ...options, storage: { store, cacheBytes } })
    this.#steps = steps
  }

  override apply(...args: Parameters<Tree['apply']>): ReturnType<Tree['apply']> {
    this.#steps.shift()?.()
    if (this.#steps.length === 0) this.#freeze()
    this.storage!.endTurn()
    return super.apply(...args)
  }

  flush(): void {
    while (this.#steps.length > 0) this.#steps.shift()!()
    this.#freeze()
    while (this.#steps.length > 0) this.#steps.shift()!()
  }

  #freeze(): void {
    this.storage!.freeze().write({ isDurable: true }, assert.ifError)
  }
}

export function createTree(options: TreeOptions): Tree {
  return isStored ? new FlushingTree(options) : new Tree(options)
}

/** Makes the next reads of a stored tree come from its store. All handles become invalid. */
export function emptyCache(tree: Tree): void {
  if (!(tree instanceof FlushingTree)) return
  tree.flush()
  tree.storage!.endTurn()
}

/** Ends the turn of a stored tree of the suite. All handles become invalid. */
export function endTurn(tree: Tree): void {
  if (tree instanceof FlushingTree) tree.storage!.endTurn()
}

/** A tree with these options fails the test if its digest differs from that of a transaction. */
export const checkedTreeOptions: TreeOptions = {
  extendedTypesEnabled: true,
  digestMismatched: (mismatch) => assert.fail(`digest mismatch ${JSON.stringify(mismatch)}`),
}
