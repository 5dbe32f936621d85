/** Follows the value of `limitsPath` in a tree. It reads the node only when that has changed, because the tree may be on disk. */
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { limitsPath } from './limits.ts'

const path = utf8Encode(limitsPath)
const noBytes = new Uint8Array(0)

export class StoredLimits {
  readonly stop: () => void
  readonly #tree: Tree
  #value: Uint8Array | undefined

  constructor(tree: Tree) {
    this.#tree = tree
    this.#value = this.#read()
    this.stop = tree.observePaths((bytes, start, end) => {
      if (end - start === path.length && spanEquals(path, bytes, start, end))
        this.#value = undefined
    })
  }

  /** The same array until the node changes. Empty if there is no node. Do not read it while a transaction is being applied. */
  get value(): Uint8Array {
    return (this.#value ??= this.#read())
  }

  #read(): Uint8Array {
    const { znodes } = this.#tree
    const node = znodes.find(path, 0, path.length)
    return (node === absent ? null : znodes.dataCopy(node)) ?? noBytes
  }
}
