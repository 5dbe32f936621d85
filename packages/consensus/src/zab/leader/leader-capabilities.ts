import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import type { RoleParts } from '../role-parts.ts'

/** What a leader announces in LEADERINFO. */
export function leaderCapabilities({ options, ports }: RoleParts): number {
  return (
    PeerCapability.confirmedSync |
    PeerCapability.steadyPings |
    PeerCapability.cumulative |
    PeerCapability.backlogs |
    PeerCapability.expiryGrace |
    PeerCapability.keeperWrites |
    PeerCapability.longMultis |
    (options.reconfigEnabled ? PeerCapability.reconfigurable : 0) |
    (ports.ledger.acceptsStoreFiles ? PeerCapability.storeFiles : 0)
  )
}
