/**
 * Exports a unit in pages while clients change it: first a walk, then the paths that changed behind the walk.
 *
 * 1. If the pages are imported in order into an empty copy, every node arrives after its parent.
 * 2. When {@link UnitExporter.isDrained}, the copy equals the unit.
 * 3. A deleted node's parent is sent again after the deletion. The target may have deleted the node itself, at the end of a session,
 *    and stamped the parent with its own zxid.
 */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SubtreeScan } from '@quorate/tree/partition/subtree-scan'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'

export interface ExportLimits {
  /** Only a page with a single node is longer. */
  readonly pageBytesMax: number
  /** With more changed paths than this, the export is lost. */
  readonly dirtyCountMax: number
}

const defaultLimits: ExportLimits = { pageBytesMax: 256 * 1_024, dirtyCountMax: 1_000_000 }

export class UnitExporter {
  readonly #tree: Tree
  readonly #unit: string
  readonly #limits: ExportLimits
  readonly #scan: SubtreeScan
  readonly #dirty = new Set<string>()
  #isLost = false

  /** The caller closes it, at the latest when the replica's tree is replaced. */
  constructor(tree: Tree, unit: string, options: Partial<ExportLimits> = {}) {
    this.#tree = tree
    this.#unit = unit
    this.#limits = { ...defaultLimits, ...options }
    this.#scan = tree.scanSubtree(unit, (path) => {
      if (this.#dirty.add(path).size > this.#limits.dirtyCountMax) this.close()
    })
  }

  /** Whether every node has been exported once. */
  get isWalked(): boolean {
    return this.#scan.isComplete
  }

  /** The paths that have changed since they were exported. */
  get dirtyCount(): number {
    return this.#dirty.size
  }

  get isDrained(): boolean {
    return !this.#isLost && this.isWalked && this.#dirty.size === 0
  }

  /** It was closed, or too many paths changed. The copy has to be purged and started again. */
  get isLost(): boolean {
    return this.#isLost
  }

  /** The unit's present digest, as `UnitDigest` computes it; undefined until {@link isWalked}. It costs no walk. */
  get digest(): string | undefined {
    return this.#isLost ? undefined : this.#scan.digest
  }

  /** Empty if there is nothing to send. Every page has to be imported, once or repeatedly, before the next one. */
  nextPage(): Uint8Array {
    const page = new JuteWriter(4_096)
    if (this.#isLost) return page.written()
    this.#scan.advance((node) => this.#fits(page, () => this.#scan.writeEntry(node, page)))
    if (this.isWalked) for (const path of this.#dirty) if (!this.#writeDirty(path, page)) break
    return page.written()
  }

  close(): void {
    this.#isLost = true
    this.#dirty.clear()
    this.#scan.close()
  }

  /** Returns false if the page is full. */
  #writeDirty(path: string, page: JuteWriter): boolean {
    const bytes = utf8Encode(path)
    if (this.#tree.znodes.find(bytes, 0, bytes.length) === absent) {
      const isWritten = this.#fits(page, () => {
        page.writeBoolean(false)
        page.writeBuffer(bytes)
      })
      if (!isWritten) return false
      this.#dirty.delete(path)
      if (path !== this.#unit) this.#dirty.add(parentOf(path))
      return true
    }
    // The copy can lack an ancestor only if that ancestor, and every node between, is dirty.
    const chain: string[] = []
    for (let at = path; this.#dirty.has(at); at = parentOf(at)) chain.push(at)
    return chain.toReversed().every((each) => this.#writeExisting(each, page))
  }

  #writeExisting(path: string, page: JuteWriter): boolean {
    const bytes = utf8Encode(path)
    const node = this.#tree.znodes.find(bytes, 0, bytes.length)
    return this.#fits(page, () => this.#scan.writeEntry(node, page)) && this.#dirty.delete(path)
  }

  /** Writes an entry, and takes it back if it makes the page too long. */
  #fits(page: JuteWriter, write: () => void): boolean {
    const start = page.position
    write()
    if (start === 0 || page.position <= this.#limits.pageBytesMax) return true
    page.position = start
    return false
  }
}
