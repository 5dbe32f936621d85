/** A stored tree on the in-memory store, whose asynchronous steps the test runs by hand. */
import assert from 'node:assert/strict'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { absent } from '../../../src/store/node-store.ts'
import type { TreeStorage } from '../../../src/stored/cache/tree-storage.ts'
import { Tree } from '../../../src/tree.ts'
import type { KeyValueStore } from '../../../src/stored/ports/key-value-store.ts'
import { MemoryStoreDirectory } from '../../../src/stored/ports/memory-store-directory.ts'
import type { StoreOperation } from '../../../src/stored/ports/memory-store.ts'
import { checkedTreeOptions } from '../../test-storage.ts'

export class CachedTree {
  tree: Tree
  /** Operations of this kind fail. */
  failing: StoreOperation | undefined
  /** The steps of writes and prefetches that have not run yet. */
  readonly steps: (() => void)[] = []
  readonly store: KeyValueStore
  readonly #cacheBytes: number

  constructor(cacheBytes: number) {
    this.#cacheBytes = cacheBytes
    this.store = new MemoryStoreDirectory({
      defer: (step) => void this.steps.push(step),
      fault: (operation) => (operation === this.failing ? new Error('EIO') : undefined),
    }).create()
    this.tree = this.open()
    this.tree.createSystemNodes()
  }

  get storage(): TreeStorage {
    return this.tree.storage!
  }

  /** Opens another tree on what the store holds. */
  open(): Tree {
    return new Tree({
      ...checkedTreeOptions,
      storage: { store: this.store, cacheBytes: this.#cacheBytes },
    })
  }

  settle(): void {
    while (this.steps.length > 0) this.steps.shift()!()
  }

  flush(): void {
    this.settle()
    this.storage.freeze().write({ isDurable: true }, assert.ifError)
    this.settle()
  }

  reopen(): void {
    this.flush()
    this.tree = this.open()
  }
}

export function textOf(bytes: Uint8Array): string {
  return utf8Decode(bytes, 0, bytes.length)
}

export function find(tree: Tree, path: string): number {
  const bytes = utf8Encode(path)
  return tree.znodes.find(bytes, 0, bytes.length)
}

export function childrenOf(tree: Tree, node: number): string[] {
  const writer = new JuteWriter()
  tree.znodes.writeChildren(node, writer)
  const reader = new JuteReader(writer.copy())
  const names = Array.from({ length: reader.readCount() }, () => reader.readString()!)
  assert.equal(reader.remaining, 0)
  return names.toSorted()
}

/** Everything that a client can read at a path. */
export function readAll(tree: Tree, path: string): unknown {
  const node = find(tree, path)
  if (node === absent) return undefined
  const stat = new Uint8Array(68)
  tree.writeStat(node, stat, 0)
  return {
    stat,
    data: tree.znodes.dataCopy(node),
    acl: tree.acl(node),
    kind: tree.ownerKind(node),
    descendantCount: tree.znodes.descendantCount(node),
    children: childrenOf(tree, node),
  }
}
