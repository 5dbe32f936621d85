/** Which paths a replica may show, according to its applied control table. */
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { isWithin } from '@quorate/tree/partition/subtree-order'
import { type CopyRecord, isServed } from '../model/records.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import { copyOf, copyPrefix } from '../rules/control-keys.ts'
import { findNode } from '../rules/unit-pins.ts'

const noUnit = new Uint8Array(0)

/** Caches the last unit that was found to be served. Most clients stay in one unit, so their paths need not be decoded. */
export class LastUnit {
  bytes: Uint8Array = noUnit
  version = -1
}

export type PathPlace = 'served' | 'unserved' | 'outside'

export class ServedUnits {
  readonly tree: Tree
  readonly patterns: UnitPatterns
  readonly isRoot: boolean
  #version = 0

  constructor(parts: Pick<ServedUnits, 'tree' | 'patterns' | 'isRoot'>) {
    this.tree = parts.tree
    this.patterns = parts.patterns
    this.isRoot = parts.isRoot
  }

  /** Call it whenever a copy record changes. */
  invalidate(): void {
    this.#version++
  }

  has(unit: string): boolean {
    return servesUnit(this.tree, unit, this.isRoot)
  }

  serves(path: string): boolean {
    return servesUnit(this.tree, this.patterns.unitOf(path), this.isRoot)
  }

  placeOf(bytes: Uint8Array, start: number, end: number, last: LastUnit): PathPlace {
    if (last.version === this.#version && isWithin(last.bytes, bytes, start, end)) return 'served'
    const unit = this.patterns.unitOf(utf8Decode(bytes, start, end))
    if (unit === undefined) return 'outside'
    if (!this.has(unit)) return 'unserved'
    last.bytes = utf8Encode(unit)
    last.version = this.#version
    return 'served'
  }

  /** The nodes below the top nodes of the units under `path` that have a copy record, and are served or not as asked. */
  countBelow(path: string, { served }: { readonly served: boolean }): number {
    if (!this.patterns.isAboveUnits(path)) return 0
    const prefix = copyPrefix + (path === '/' ? path : `${path}/`)
    let count = 0
    for (const [key, copy] of this.tree.control.entries(prefix)) {
      if (isServed((copy as CopyRecord).state) !== served) continue
      const top = findNode(this.tree, key.slice(copyPrefix.length))
      if (top !== absent) count += this.tree.znodes.descendantCount(top)
    }
    return count
  }

  /** The served units that exist. */
  list(path = '/'): string[] {
    const node = findNode(this.tree, path)
    if (node === absent) return []
    if (this.patterns.unitOf(path) !== undefined) return this.has(path) ? [path] : []
    if (!this.patterns.isAboveUnits(path)) return []
    const { znodes } = this.tree
    const children = Array.from(znodes.children(node), (child) => znodes.pathText(child))
    return children.flatMap((child) => this.list(child))
  }
}

/** @param unit undefined for the paths outside the units */
export function servesUnit(tree: Tree, unit: string | undefined, isRoot: boolean): boolean {
  const copy = unit === undefined ? undefined : copyOf(tree, unit)
  return copy === undefined ? isRoot : isServed(copy.state)
}
