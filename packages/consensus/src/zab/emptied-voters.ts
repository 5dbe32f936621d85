/**
 * A Zab server with an empty disk cannot tell whether it is new or has lost the writes that it acknowledged. Its peers can: each server
 * says in its notifications whether it has ever been in sync, and they remember that (ADR 64).
 *
 * Compatibility: an emptied voter counts towards a new epoch only if all voters take part. In Apache ZooKeeper it can elect a server that
 * lacks acknowledged writes.
 */
import { PeerCapability } from '@quorate/protocol'
import type { LogCode } from '../log-codes/log-codes.ts'
import { isMember } from '../parts/peers/peer-limits.ts'
import type { ZabPorts, ZabReport } from './zab-ports.ts'

type Ports = Pick<ZabPorts, 'history' | 'memberships'>

/** What this server's notifications say about its data. */
export function dataCapability({ history }: Ports): number {
  if (history.needsSnapshot === true) return PeerCapability.needsRepair
  const hasData = history.peersWithData !== undefined && history.currentEpoch > 0
  return hasData ? PeerCapability.hasData : 0
}

export function rememberPeer(ports: Ports, serverId: number, capabilities: number): void {
  const known = ports.history.peersWithData ?? []
  if ((capabilities & PeerCapability.hasData) === 0 || known.includes(serverId)) return
  if (isMember(ports.memberships, serverId)) ports.history.setPeersWithData?.([...known, serverId])
}

/** The ID of a removed server may be given to a new one. */
export function forgetRemovedPeers({ history, memberships }: Ports): void {
  history.setPeersWithData?.(history.peersWithData?.filter((id) => isMember(memberships, id)) ?? [])
}

export function isEmptied({ history }: Ports, serverId: number, currentEpoch: number): boolean {
  return currentEpoch === 0 && history.peersWithData?.includes(serverId) === true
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
    const { currentEpoch, lastZxid } = this.#ports.history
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

export function waitingForVoters(serverIds: readonly number[]): ZabReport<LogCode> {
  return {
    level: 'error',
    code: 'VOTER_EMPTIED',
    message: `Server ${serverIds.join(' and server ')} had data and is now empty, so an absent voter may have the only copy of acknowledged writes. Start the other voters. If they are lost, stop this server and run "quorate accept-loss" on it.`,
    fields: { serverIds },
  }
}
