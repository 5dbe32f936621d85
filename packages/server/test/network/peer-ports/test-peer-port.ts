import type { PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { PeerPort, type PeerPortOptions } from '../../../src/network/peer-ports/peer-port.ts'
import { PeerSockets } from '../../../src/network/peer-ports/peer-sockets.ts'

export const idleListener: PeerLinkListener = { received() {}, drained() {}, closed() {} }

/** A port that ignores its events unless `options` say otherwise, and that retries quickly. */
export function testPeerPort(options: Partial<PeerPortOptions>): PeerPort {
  return new PeerPort({
    name: 'election',
    listensOnAllIps: false,
    bindAttemptsMax: 1,
    lateBindIntervalMs: 5,
    ownNameIntervalMs: 5,
    sockets: new PeerSockets({ keepAliveDelayMs: 10_000 }),
    enter: (event) => event(),
    accepted: () => idleListener,
    acceptFailed() {},
    addressUnavailable() {},
    addressOpened() {},
    ...options,
  })
}
