/** One replica of a data group, built from the same kind of parts as the root group's replica. */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { ServerReplica, ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import { GroupEndpoint } from '../group/group-endpoint.ts'
import type { GroupId } from '../model/records.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import type { LinkKind } from './local-replicas.ts'

export interface GroupReplicaParts {
  readonly group: GroupId
  readonly patterns: UnitPatterns
  /** With the group's own storage, membership store and `dial`. */
  readonly parts: ServerReplicaParts
}

export class GroupReplica {
  /** The driver starts it, ticks it and ends its turns as usual. */
  readonly replica: ServerReplica
  readonly #endpoint: GroupEndpoint

  constructor({ group, patterns, parts }: GroupReplicaParts) {
    this.#endpoint = new GroupEndpoint({ group, patterns, parts: withGroupOptions(parts) })
    this.replica = this.#endpoint.replica
  }

  accept(kind: LinkKind, link: PeerLink): PeerLinkListener {
    if (kind === 'changes') return this.replica.acceptChanges(link)
    return kind === 'channel' ? this.#endpoint.accept(link) : this.replica.accept(kind, link)
  }

  /** Call this before the replica is stopped. */
  closeChannels(): void {
    this.#endpoint.stop()
  }
}

/** The balancer reconfigures data groups whatever the root group allows, and may leave one with a single voter. */
function withGroupOptions(parts: ServerReplicaParts): ServerReplicaParts {
  const options = { ...parts.options, reconfigEnabled: true }
  if (parts.ensemble === undefined) return { ...parts, options }
  const engine = {
    ...parts.ensemble.engine,
    reconfigEnabled: true,
    standaloneEnabled: false,
    saysAllAddresses: false,
    syncsBeforeVoting: parts.ensemble.engine.isNewServer !== true,
  }
  return { ...parts, options, ensemble: { ...parts.ensemble, engine } }
}
