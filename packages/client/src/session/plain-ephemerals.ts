/** Tracks the ephemeral nodes that the application has created without `keep`. Nothing recreates them in a new session. */
import { type CreateMode, isEphemeral } from '@quorate/protocol/client/create-mode'
import type { MultiOp, MultiResult } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'

/** The client does not learn of nodes that others delete, so the set could grow without end. */
const pathsMax = 100_000

export class PlainEphemerals {
  readonly #paths = new Set<string>()
  /** A node that did not fit into the set. */
  #untracked: string | undefined

  /** The server path of one of the nodes, or undefined if there is none. */
  get example(): string | undefined {
    return this.#paths.values().next().value ?? this.#untracked
  }

  get isEmpty(): boolean {
    return this.#paths.size === 0 && this.#untracked === undefined
  }

  created(path: string): void {
    if (this.#paths.size < pathsMax) this.#paths.add(path)
    else this.#untracked = path
  }

  deleted(path: string): void {
    this.#paths.delete(path)
  }

  subtreeDeleted(root: string): void {
    for (const path of this.#paths)
      if (path === root || path.startsWith(`${root}/`)) this.#paths.delete(path)
  }

  /** @param isApplications false for the transaction of a recipe, which looks after its own nodes */
  committed(
    ops: readonly MultiOp[],
    results: readonly MultiResult[],
    isApplications: boolean,
  ): void {
    if (results.some(({ type }) => type === -1)) return
    for (const [at, op] of ops.entries()) {
      const result = results[at]
      if (op.type === OpCode.delete || op.type === OpCode.tryRemove) this.deleted(op.path)
      else if (isApplications && createsEphemeral(op))
        this.created(result !== undefined && 'path' in result ? result.path : op.path)
    }
  }

  clear(): void {
    this.#paths.clear()
    this.#untracked = undefined
  }
}

export function createsEphemeral(op: MultiOp): boolean {
  return 'flags' in op && isEphemeral(op.flags as CreateMode)
}
