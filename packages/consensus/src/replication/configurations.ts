/**
 * Tracks the configuration in effect. A configuration takes effect when it is appended to the log, and reverts when it is truncated
 * (Ongaro's dissertation, section 4.1). This is safe because consecutive configurations differ by at most one voter.
 */
import { counterOf, makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import { HierarchicalQuorums } from '../quorum/hierarchical-quorums.ts'
import { type Membership, withVersion } from '../quorum/membership.ts'
import { membershipInNode } from '../quorum/parse-membership.ts'

/** The version of the initial configuration once it has had a leader. It outranks the server lines that a new server starts with. */
const initialVersion = makeZxid(1, 0)

export class Configurations {
  readonly #isEnabled: boolean
  readonly #ports: EnginePorts

  constructor({ reconfigEnabled }: EngineOptions, ports: EnginePorts) {
    this.#isEnabled = reconfigEnabled
    this.#ports = ports
  }

  get committed(): Membership {
    return this.#ports.memberships.committed
  }

  /** The configuration whose majority elects and commits. */
  get latest(): Membership {
    const { committed, lastSeen } = this.#ports.memberships
    return this.#isEnabled && lastSeen.version > committed.version ? lastSeen : committed
  }

  get isChanging(): boolean {
    return this.latest !== this.committed
  }

  /** Parses a configuration that a peer has sent. Undefined if it is invalid or reconfiguration is disabled. */
  parse(text: string): Membership | undefined {
    return this.#isEnabled ? membershipInNode(text) : undefined
  }

  /** The log was loaded or truncated, and all of it is applied: the latest configuration is the one in the state. */
  reloaded(): void {
    if (!this.#isEnabled) return
    const { log, memberships } = this.#ports
    const logged = membershipInNode(log.membershipText)
    const isNewer =
      logged !== undefined &&
      counterOf(logged.version) !== 0 &&
      logged.version > memberships.committed.version &&
      logged.version <= log.lastZxid
    const latest = isNewer ? logged : memberships.committed
    if (latest.version !== memberships.lastSeen.version) memberships.setLastSeen(latest)
  }

  appended(membership: Membership): void {
    if (membership.version > this.latest.version) this.#ports.memberships.setLastSeen(membership)
  }

  /** The log is committed up to `zxid`. @returns whether that has changed the committed configuration */
  commitUpTo(zxid: Zxid): boolean {
    return this.latest.version <= zxid && this.adopt(this.latest)
  }

  /** Adopts a configuration that is known to be committed. @returns whether it was new */
  adopt(membership: Membership): boolean {
    const { memberships, host } = this.#ports
    if (membership.version <= memberships.committed.version) return false
    if (membership.version > memberships.lastSeen.version) memberships.setLastSeen(membership)
    memberships.setCommitted(membership)
    host.membershipChanged(membership.text)
    return true
  }

  /** Gives the initial configuration its version. Called by an established leader. */
  versionInitial(): void {
    if (this.#isEnabled && this.latest.version === 0)
      this.adopt(withVersion(this.committed, initialVersion))
  }
}

/** @returns why Raft and Paxos cannot move from one configuration to the other, or undefined if they can */
export function unsupportedChange(from: Membership, to: Membership): string | undefined {
  if (to.quorums instanceof HierarchicalQuorums) return 'groups and weights are not supported'
  const added = to.quorums.voterIds.filter((id) => !from.quorums.isVoter(id))
  const removed = from.quorums.voterIds.filter((id) => !to.quorums.isVoter(id))
  const count = added.length + removed.length
  return count > 1 ? `it changes ${count} voters; add or remove one voter per request` : undefined
}
