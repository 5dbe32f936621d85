/** The shared behaviour of engines that take part in no election and accept no peers: the standalone engine, and that of a shadow. */
import type { Engine, PeerPort } from '../engine/engine.ts'
import type { PeerLink, PeerLinkListener } from '../engine/peer-link.ts'
import { refuseLink } from './peers/peer-limits.ts'

export abstract class VotelessEngine implements Partial<Engine> {
  readonly apacheMembers = 'none'

  isApache(): boolean {
    return false
  }

  accept(_port: PeerPort, link: PeerLink): PeerLinkListener {
    return refuseLink(link)
  }

  transferLeadership(): boolean {
    return false
  }

  /** No quorum depends on this server, so a stall needs no heartbeats. */
  keepAlive(): void {}

  /** This method and the next two affect only a server that looks for a leader. */
  giveWay(): void {}

  offerMembership(): void {}

  applyLog(): void {}
}
