/**
 * Delays a getChildrenPage until the children are indexed, which takes one slice in each event-loop iteration. The connection's later
 * requests wait too, and the page is read from the tree as it is afterwards.
 *
 * 1. Only a client that may list a node causes its index to be built.
 * 2. Arriving requests have their own slice, so a small index does not wait for a large one.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { Identity } from '@quorate/tree/acl/identity'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import { RequestView } from '../front/request-view.ts'
import { groupNames } from './children-page-reply.ts'

/** Indexing this many names takes about 10 ms. */
export const sliceNames = 8_192

export interface IndexerHost {
  readonly tree: Tree
  readonly input: { considerParked(connection: ClientConnection): void }
  mayRead(aclId: number, identities: readonly Identity[]): boolean
  requestTurnEnd(): void
}

export class ChildIndexer {
  readonly #host: IndexerHost
  readonly #view = new RequestView()
  readonly #budget = { names: sliceNames }
  /** Oldest first. */
  readonly #waiting = new Set<ClientConnection>()

  constructor(host: IndexerHost) {
    this.#host = host
  }

  /** @returns whether the caller must park the request in this frame, a getChildrenPage or a linearizable read */
  delays(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#index(connection, bytes, start, end)) this.#waiting.add(connection)
    if (this.#budget.names < sliceNames) this.#host.requestTurnEnd()
    return this.isWaiting(connection)
  }

  isWaiting(connection: ClientConnection): boolean {
    return this.#waiting.has(connection)
  }

  turnEnded(): void {
    this.#budget.names = sliceNames
    if (this.#waiting.size === 0) return
    for (const connection of this.#waiting) {
      const request = connection.flow.parkedRequest!
      if (!connection.isClosed && !this.#index(connection, request, 0, request.length)) break
      this.#waiting.delete(connection)
      if (!connection.isClosed) this.#host.input.considerParked(connection)
    }
    this.#budget.names = sliceNames
    this.#host.requestTurnEnd()
  }

  /** @returns whether the request can be answered without further indexing */
  #index(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): boolean {
    const view = this.#view.openFrame(bytes, start, end)
    if (view.type !== OpCode.getChildrenPage || !view.next()) return true
    const { znodes } = this.#host.tree
    const node = znodes.find(bytes, view.start, view.end)
    const mayList = node !== absent && this.#host.mayRead(znodes.aclId(node), connection.identities)
    const afterAt = view.end + 4
    const after = bytes.subarray(afterAt, end).subarray(0, Math.max(0, readInt32(bytes, view.end)))
    const limitAt = afterAt + after.length
    const limit = limitAt + 4 <= end ? readInt32(bytes, limitAt) : 0
    return (
      !mayList || znodes.indexChildren(node, this.#budget, after, Math.min(limit + 1, groupNames))
    )
  }
}
