/** Estimates the reply and the work of a read from the current tree, up to its first malformed field. */
import { childrenPageNamesMax } from '@quorate/protocol/client/large-tree-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { replyCost } from '../admission/costs.ts'
import { RequestView } from '../front/request-view.ts'
import { childrenPageBytesMax, visitsPerName } from './children-page-reply.ts'

/** The smallest estimate for a name in a list of children. */
const childBytes = 32
/** For a node that a scan visits: its path and its Stat. */
const scannedNodeBytes = 256
/** A multiRead is refused before it costs more. */
const costMax = 400_000

export class ReadEstimates {
  readonly #tree: Tree
  readonly #view = new RequestView()
  #bytes = 0
  #visitCount = 0

  constructor(tree: Tree) {
    this.#tree = tree
  }

  /**
   * The size of the reply, or 0 if it is small.
   * @param reader positioned after the header
   */
  bytesOf(type: number, reader: JuteReader): number {
    this.#add(this.#view.openAt(type, reader), undefined)
    return this.#bytes
  }

  /** The `replyCost` of the request in this frame. Nodes that only a store has count for nothing, because reading it would block. */
  costOf(bytes: Uint8Array, start: number, end: number): number {
    this.#add(this.#view.openFrame(bytes, start, end), this.#tree.storage)
    return Math.min(costMax, replyCost(this.#bytes, this.#visitCount))
  }

  #add(view: RequestView, cache: Tree['storage']): void {
    this.#bytes = this.#visitCount = 0
    const { znodes } = this.#tree
    while (view.next() && (view.read !== undefined || view.type === OpCode.getChildrenPage)) {
      const { type, use, bytes, start, end } = view
      if (type === OpCode.exists) continue
      const node = cache?.cachedNode(bytes, start, end) ?? znodes.find(bytes, start, end)
      if (node === absent) continue
      if (use === 'data') {
        const isLeftOut = type === OpCode.getNode && znodes.dataLength(node) > view.read!.limit
        this.#bytes += isLeftOut ? 0 : Math.max(0, znodes.dataLength(node))
        continue
      }
      const count =
        type === OpCode.listRecursive ? znodes.descendantCount(node) : znodes.childCount(node)
      this.#visitCount += type === OpCode.getChildrenPage ? pageVisits(view, count) : count
      if (use === 'scan')
        this.#bytes +=
          count * scannedNodeBytes + (view.read!.withData ? znodes.subtreeBytes(node) : 0)
      else this.#bytes += Math.max(count * childBytes, znodes.childListBytes(node))
      if (type === OpCode.getChildrenPage) this.#bytes = Math.min(this.#bytes, childrenPageBytesMax)
    }
  }
}

/** The limit follows the path and the cursor. A malformed request gets an arbitrary estimate within the same bounds. */
function pageVisits({ bytes, end }: RequestView, childCount: number): number {
  const limit = readInt32(bytes, end + 4 + Math.max(0, readInt32(bytes, end)))
  return visitsPerName * Math.max(0, Math.min(limit, childCount, childrenPageNamesMax))
}
