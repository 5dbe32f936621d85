/** Finds the nodes that a request will look up. */
import { lastSlash } from '@quorate/protocol/client/path'
import type { PathUse } from '../front/operations.ts'
import { RequestView } from '../front/request-view.ts'

export type PathVisitor = (bytes: Uint8Array, start: number, end: number, use: PathUse) => void

export class RequestPaths {
  readonly #view = new RequestView()
  readonly #includesWrites: boolean

  /** @param includesWrites false on a server that only forwards writes */
  constructor(includesWrites: boolean) {
    this.#includesWrites = includesWrites
  }

  /** `bytes[from, to)` is the request's record. */
  visit(type: number, bytes: Uint8Array, from: number, to: number, visitor: PathVisitor): void {
    for (const view = this.#view.open(type, bytes, from, to); view.next();) {
      const { start, end, use } = view
      if (use === undefined || (use === 'write' && !this.#includesWrites)) return
      // The name of a sequential node is not known until it is prepared, so only its parent can be loaded.
      if (view.isSequential)
        visitor(bytes, start, Math.max(start, lastSlash(bytes, start, end)), 'read')
      else if (!view.isPathNull) visitor(bytes, start, end, use)
    }
  }
}
