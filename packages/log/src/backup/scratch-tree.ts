/** Holds the tree of a backup in a temporary store, so that a backup larger than memory can be restored. */
import { StoreBuilder } from '@quorate/tree/stored/build/store-builder'
import type { KeyValueStore, StoreDone } from '@quorate/tree/stored/ports/key-value-store'
import { Tree, type TreeOptions } from '@quorate/tree/tree'
import { TreeError } from '@quorate/tree/tree-error'

export class ScratchTree {
  readonly builder: StoreBuilder
  readonly #store: KeyValueStore
  readonly #cacheBytes: number
  #tree: Tree | undefined

  /** @param store an empty store, which the caller closes */
  constructor(store: KeyValueStore, cacheBytes: number) {
    this.#store = store
    this.#cacheBytes = cacheBytes
    this.builder = new StoreBuilder(store, { extendedTypesEnabled: true })
  }

  /** Opens the tree. The builder must be finished, and `settle` must have written its nodes to the store. */
  open(options: TreeOptions): Tree {
    const storage = { store: this.#store, cacheBytes: this.#cacheBytes }
    return (this.#tree = new Tree({ ...options, storage }))
  }

  /** Frees memory by writing to the store. Call it whenever work on the backup pauses, and resume only after `done`. */
  settle(done: StoreDone): void {
    const storage = this.#tree?.storage
    if (storage === undefined) return this.builder.drain(done)
    storage.endTurn()
    if (storage.isFlushDue) storage.freeze().write({ isDurable: false }, done)
    else done()
  }
}

/**
 * Runs work on a backup to completion, and calls `settle` on the scratch tree, if there is one, at each pause.
 * @param paused called at each pause; its result is awaited before the work resumes
 * @throws BackupError, or the error of the store
 */
export async function runSettling<Pause, Result>(
  work: Generator<Pause, Result, undefined>,
  scratch: ScratchTree | undefined,
  paused?: (pause: Pause) => unknown,
): Promise<Result> {
  try {
    for (let step = work.next(); ; step = work.next()) {
      if (step.done === true) return step.value
      await paused?.(step.value)
      if (scratch === undefined) continue
      const error = await new Promise<Error | undefined>((resolve) => scratch.settle(resolve))
      // Throw inside the generator, which knows which file has the duplicate node or lacks the parent.
      if (error instanceof TreeError && error.code === 'TREE_CORRUPT') work.throw(error)
      if (error !== undefined) throw error
    }
  } finally {
    // After a failure, this closes the files that the work has open.
    work.return(undefined as Result)
  }
}
