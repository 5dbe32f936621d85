/** A learner's first packet on a connection: FOLLOWERINFO or OBSERVERINFO, with Quorate's additional capabilities. */
import {
  encodeLearnerInfo,
  learnerProtocolVersion,
  PeerCapability,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { disklessIdOf } from '../../parts/peers/diskless-id.ts'
import { offersHeartbeats } from '../../parts/liveness/heartbeats.ts'
import type { PacketChannel } from '../../parts/peers/packet-channel.ts'
import type { RoleParts } from '../role-parts.ts'

const capabilities: number =
  PeerCapability.confirmedSync |
  PeerCapability.earlyPings |
  PeerCapability.cumulative |
  PeerCapability.outcomes |
  PeerCapability.fencesMoves |
  PeerCapability.sendsLedger |
  PeerCapability.backlogs |
  PeerCapability.followsSuccessor

export function introduceLearner(
  channel: PacketChannel,
  { options, ports, grants }: Pick<RoleParts, 'options' | 'ports' | 'grants'>,
  isObserver: boolean,
): void {
  const { serverId, isDiskless } = options
  const info = encodeLearnerInfo({
    serverId: isDiskless ? disklessIdOf(serverId) : serverId,
    protocolVersion: learnerProtocolVersion,
    configVersion: ports.memberships.committed.version,
    capabilities:
      capabilities |
      grants.capability |
      (ports.ledger.needsSnapshot ? PeerCapability.needsRepair : 0) |
      (options.hasObserverMasters || isObserver ? 0 : PeerCapability.earlyCommits) |
      (ports.ledger.lineage === undefined ? 0 : PeerCapability.dataHolders) |
      (options.reconfigEnabled ? PeerCapability.reconfigurable : 0) |
      (ports.ledger.acceptsStoreFiles ? PeerCapability.storeFiles : 0) |
      (offersHeartbeats(options) ? PeerCapability.heartbeats : 0),
  })
  const type = isObserver ? PacketType.observerInfo : PacketType.followerInfo
  channel.send(type, makeZxid(ports.ledger.acceptedEpoch, 0), info)
}
