/** Tracks which members run Apache ZooKeeper, whose election notifications have no capabilities. */
import type { ApachePresence } from '../engine/engine.ts'
import { isMember } from '../parts/peers/peer-limits.ts'
import type { ZabPorts } from './zab-ports.ts'

type Ports = Pick<ZabPorts, 'ledger' | 'memberships'>

export class ApacheMembers {
  readonly #ownId: number
  readonly #ports: Ports
  /** From each member's latest notification, because a migration or a rollback replaces its program. */
  readonly #isApacheById = new Map<number, boolean>()

  constructor(ownId: number, ports: Ports) {
    this.#ownId = ownId
    this.#ports = ports
  }

  get presence(): ApachePresence {
    const { memberships, ledger } = this.#ports
    for (const [id, isApache] of this.#isApacheById)
      if (isApache && isMember(memberships, id)) return 'some'
    const { memberById, quorums } = memberships.committed
    for (const id of memberById.keys()) {
      // Only a Quorate server announces that it has data.
      const isKnown = this.#isApacheById.has(id) || ledger.peersWithData?.includes(id) === true
      if (!isKnown && id !== this.#ownId && quorums.isVoter(id)) return 'unknown'
    }
    return 'none'
  }

  has(serverId: number): boolean {
    return this.#isApacheById.get(serverId) === true
  }

  heard(serverId: number, { capabilities }: { readonly capabilities?: number }): void {
    if (isMember(this.#ports.memberships, serverId))
      this.#isApacheById.set(serverId, capabilities === undefined)
    else this.#isApacheById.delete(serverId)
  }
}
