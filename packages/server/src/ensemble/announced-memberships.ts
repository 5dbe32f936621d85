/** A membership store that reports each change of the active or the pending configuration. */
import type { Membership, MembershipStore } from '@quorate/consensus'

export class ObservedMemberships implements MembershipStore {
  readonly #store: MembershipStore
  readonly #changed: () => void

  constructor(store: MembershipStore, changed: () => void) {
    this.#store = store
    this.#changed = changed
  }

  get committed(): Membership {
    return this.#store.committed
  }

  get lastSeen(): Membership {
    return this.#store.lastSeen
  }

  setCommitted(membership: Membership): void {
    this.#store.setCommitted(membership)
    this.#changed()
  }

  setLastSeen(membership: Membership): void {
    this.#store.setLastSeen(membership)
    this.#changed()
  }
}
