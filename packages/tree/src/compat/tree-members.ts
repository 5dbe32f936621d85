/** The deprecated members of `Tree`, which inherits them. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { NodeStore } from '../store/node-store.ts'
import type { TreeState } from '../store/tree-state.ts'

export class DeprecatedTreeMembers {
  readonly #state: () => TreeState

  constructor(state: () => TreeState) {
    this.#state = state
  }

  /** @deprecated Use `znodes`. In a stored tree, the links between these records reach cached nodes only. */
  get nodes(): NodeStore {
    return this.#state().nodes
  }

  /** @deprecated Use `znodes`. A stored tree has to load every ephemeral for this. */
  get ephemeralsBySession(): ReadonlyMap<SessionId, ReadonlySet<number>> {
    return this.#state().owners.allEphemerals()
  }

  /** @deprecated Use `znodes`. A stored tree has to load every container for this. */
  get containers(): ReadonlySet<number> {
    return this.#state().owners.allCleanable('container')
  }

  /** @deprecated Use `znodes`. A stored tree has to load every TTL node for this. */
  get ttlNodes(): ReadonlySet<number> {
    return this.#state().owners.allCleanable('ttl')
  }
}
