/**
 * Reads long child lists from the store, one page in each event-loop iteration.
 *
 * Transactions are applied between the pages. A scan records which children they add or remove, and looks those up again when the list
 * is used, so the list is exact at that moment. Requests for the same list share a scan, and scans take turns.
 */
import { lastSlash } from '@quorate/protocol/client/path'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { absent } from '@quorate/tree/store/node-store'
import { compareKeys } from '@quorate/tree/stored/ports/key-order'
import type { ColdReads } from './cold-reads.ts'

/** A list of up to this many names is read in one call. */
const namesPerPage = 1_024

export class ChildListScan {
  readonly path: Uint8Array
  readonly key: string
  /** The names so far, encoded and in ascending order. */
  readonly names: JuteWriter = new JuteWriter()
  /** The paths of the children that were added or removed since the scan began, by their keys. */
  readonly changed: Map<string, Uint8Array> = new Map()
  lastName: Uint8Array | undefined
  isComplete = false
  userCount = 0

  constructor(path: Uint8Array, key: string) {
    this.path = path
    this.key = key
  }
}

export class ChildListScans {
  readonly #cold: ColdReads
  /** In the order in which they get their next page. */
  readonly #scans = new Map<string, ChildListScan>()

  constructor(cold: ColdReads) {
    this.#cold = cold
  }

  /** Whether listing this node's children in one call would block for too long. */
  isNeeded(node: number): boolean {
    const { tree, storage } = this.#cold
    return tree.znodes.childCount(node) > namesPerPage && !storage.childrenAreCached(node)
  }

  /** The caller keeps the node cached until it calls {@link leave}. */
  join(node: number): ChildListScan {
    const path = this.#cold.tree.znodes.pathCopy(node)
    const key = keyOf(path)
    const scan = this.#scans.get(key) ?? new ChildListScan(path, key)
    this.#scans.set(key, scan)
    scan.userCount++
    this.#cold.storage.observeChildren(this.#childChanged)
    return scan
  }

  leave(scan: ChildListScan): void {
    if (--scan.userCount === 0) this.#scans.delete(scan.key)
    if (this.#scans.size === 0) this.#cold.storage.observeChildren(undefined)
  }

  /** Reads one page of one scan. */
  advance(): void {
    for (const scan of this.#scans.values()) {
      if (scan.isComplete) continue
      this.#readPage(scan)
      this.#scans.delete(scan.key)
      this.#scans.set(scan.key, scan)
      this.#cold.requestTurnEnd()
      return
    }
  }

  /** Caches the scanned child list, brought up to date, in the tree for the request that is executed next. */
  publish(scan: ChildListScan): void {
    assertInvariant(scan.isComplete, 'only a complete child list is published')
    const { tree, storage } = this.#cold
    const node = tree.znodes.find(scan.path, 0, scan.path.length)
    if (node === absent || storage.childrenAreCached(node)) return
    const vector = this.#currentVector(scan)
    assertInvariant(
      readInt32(vector, 0) === tree.znodes.childCount(node),
      'a scan finds as many children as the node counts',
      readInt32(vector, 0),
    )
    storage.keepChildren(node, vector)
  }

  #readPage(scan: ChildListScan): void {
    const { znodes } = this.#cold.tree
    const node = znodes.find(scan.path, 0, scan.path.length)
    const page = node === absent ? [] : znodes.childNames(node, scan.lastName, namesPerPage)
    for (const name of page) scan.names.writeBuffer(name)
    scan.lastName = page.at(-1)
    scan.isComplete = page.length < namesPerPage
  }

  /** The scanned names that have not changed, followed by the changed ones that exist now. */
  #currentVector({ path, names, changed }: ChildListScan): Uint8Array {
    const nameAt = path.length === 1 ? 1 : path.length + 1
    const paths = [...changed.values()].toSorted(compareKeys)
    const changedNames = paths.map((child) => child.subarray(nameAt))
    const scanned = names.written()
    const out = new JuteWriter(4 + scanned.length)
    let count = 0
    out.writeInt(0)
    for (let at = 0, next = 0; at < scanned.length;) {
      const name = scanned.subarray(at + 4, at + 4 + readInt32(scanned, at))
      at += 4 + name.length
      while (next < paths.length && compareKeys(changedNames[next]!, name) < 0) next++
      if (next < paths.length && compareKeys(changedNames[next]!, name) === 0) continue
      out.writeBuffer(name)
      count++
    }
    for (const child of paths) {
      if (this.#cold.tree.znodes.find(child, 0, child.length) === absent) continue
      out.writeBuffer(child.subarray(nameAt))
      count++
    }
    writeInt32(out.bytes, 0, count)
    return out.copy()
  }

  readonly #childChanged = (path: Uint8Array): void => {
    const parent = path.subarray(0, Math.max(1, lastSlash(path, 0, path.length)))
    this.#scans.get(keyOf(parent))?.changed.set(keyOf(path), new Uint8Array(path))
  }
}

/** One character for each byte, so that paths which are not valid UTF-8 stay distinct. */
function keyOf(path: Uint8Array): string {
  let key = ''
  for (const byte of path) key += String.fromCharCode(byte)
  return key
}
