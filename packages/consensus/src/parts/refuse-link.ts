import type { PeerLink, PeerLinkListener } from '../engine/peer-link.ts'

/** Closes a connection that this server has no use for now. The peer tries again later. */
export function refuseLink(link: PeerLink): PeerLinkListener {
  link.close()
  return { received() {}, drained() {}, closed() {} }
}
