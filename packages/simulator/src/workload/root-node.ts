import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Operation } from '../client/operation.ts'

/** The root node of a workload, which a client must create first. */
export class RootNode {
  readonly path: string
  #isThere = false

  constructor(path: string) {
    this.path = path
  }

  /** The operation that creates the node, or undefined once the node is known to exist. */
  creation(): Operation | undefined {
    if (this.#isThere) return undefined
    return { type: 'create', path: this.path, data: '', mode: 0 }
  }

  answered(operation: Operation, err: number): void {
    if (operation.type !== 'create' || operation.path !== this.path) return
    if (err === ErrorCode.Ok || err === ErrorCode.NodeExists) this.#isThere = true
  }
}
