/**
 * A Zab server with an empty disk cannot tell whether it is new or has lost the writes that it acknowledged. Its peers can: each server
 * says in its notifications whether it has ever been in sync, and they remember that (ADR 64). A leader also tells its learners which
 * voters it has synchronised, because two followers may never exchange a notification.
 *
 * Compatibility: an emptied voter counts towards a new epoch only if all voters take part. In Apache ZooKeeper it can elect a server that
 * lacks acknowledged writes.
 */
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { type Notification, PeerState } from '@quorate/protocol/peer/notification'
import { epochOf } from '@quorate/protocol/txn/zxid'
import { isMember } from '../parts/peers/peer-limits.ts'
import type { ZabPorts } from './zab-ports.ts'
import type { EngineReport } from '../engine/engine-ports.ts'

type Ports = Pick<ZabPorts, 'ledger' | 'memberships'>

/** What this server's notifications say about its data. */
export function dataCapability({ ledger }: Ports): number {
  if (ledger.needsSnapshot) return PeerCapability.needsRepair
  const hasData = ledger.peersWithData !== undefined && ledger.currentEpoch > 0
  return hasData ? PeerCapability.hasData : 0
}

/** Remembers that these peers have had data. */
export function rememberPeers({ ledger, memberships }: Ports, serverIds: readonly number[]): void {
  const known = ledger.peersWithData ?? []
  const added = serverIds.filter((id) => !known.includes(id) && isMember(memberships, id))
  if (added.length > 0) ledger.setPeersWithData([...new Set([...known, ...added])])
}

/**
 * If this server has no transaction, and the sender is a candidate with committed ones: the highest currentEpoch with which this server
 * ranks below the sender.
 */
export function epochBelow(
  { ledger, memberships }: Ports,
  senderId: number,
  { state, lineage, capabilities = 0 }: Notification,
): number | undefined {
  if (ledger.lastZxid !== 0 || ledger.needsSnapshot) return undefined
  const { quorums } = memberships.committed
  const mayLead =
    quorums.isVoter(senderId) &&
    quorums.weightOf(senderId) > 0 &&
    (capabilities & PeerCapability.needsRepair) === 0
  const hasCommits = state === PeerState.looking && lineage?.hasCommits === true
  return mayLead && hasCommits ? epochOf(lineage.lastZxid) : undefined
}

/** The ID of a removed server may be given to a new one. */
export function forgetRemovedPeers({ ledger, memberships }: Ports): void {
  ledger.setPeersWithData(ledger.peersWithData?.filter((id) => isMember(memberships, id)) ?? [])
}

export function isEmptied({ ledger }: Ports, serverId: number, currentEpoch: number): boolean {
  return currentEpoch === 0 && ledger.peersWithData?.includes(serverId) === true
}

/** Keeps empty servers from founding a new ensemble beside a damaged one, which they would then "repair" with an empty tree. */
export class DamagedPeers {
  readonly #ports: Ports
  readonly #ids = new Set<number>()

  constructor(ports: Ports) {
    this.#ports = ports
  }

  /** Whether this server is empty, and must vote only for a server with data. */
  get forbidFounding(): boolean {
    const { currentEpoch, lastZxid } = this.#ports.ledger
    return this.#ids.size > 0 && currentEpoch === 0 && lastZxid === 0
  }

  /** @returns whether {@link forbidFounding} has changed */
  heard(serverId: number, capabilities: number): boolean {
    const before = this.forbidFounding
    const isVoter = this.#ports.memberships.committed.quorums.isVoter(serverId)
    if (isVoter && (capabilities & PeerCapability.needsRepair) !== 0) this.#ids.add(serverId)
    else this.#ids.delete(serverId)
    return this.forbidFounding !== before
  }
}

export function waitingForVoters(serverIds: readonly number[]): EngineReport {
  return {
    level: 'error',
    code: 'VOTER_EMPTIED',
    message: `Server ${serverIds.join(' and server ')} had data and is now empty, so an absent voter may have the only copy of acknowledged writes. Start the other voters. If they are lost, stop this server and run "quorate accept-loss" on it.`,
    fields: { serverIds },
  }
}
