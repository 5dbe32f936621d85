/** Identifies the peer's engine from the first four bytes of a connection, so that a mismatch can be reported. */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import type { ConsensusName } from '../../engine/engine.ts'
import type { EngineReport } from '../../engine/engine-ports.ts'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'

/** "RAFT" and "PAXO". */
export const greetingByEngine = { raft: 0x52_41_46_54, paxos: 0x50_41_58_4f } as const

/** The upper half of the protocol version with which Zab's election starts. */
const zabElectionGreeting = -1

export function engineOfGreeting(greeting: number): ConsensusName | undefined {
  if (greeting === greetingByEngine.raft) return 'raft'
  if (greeting === greetingByEngine.paxos) return 'paxos'
  const isLearner = greeting === PacketType.followerInfo || greeting === PacketType.observerInfo
  return isLearner || greeting === zabElectionGreeting ? 'zab' : undefined
}

export function engineMismatch(own: ConsensusName, peer: ConsensusName): EngineReport {
  return {
    level: 'error',
    code: 'PEER_ENGINE_MISMATCH',
    message: `Refused a peer that runs the ${peer} engine; this server runs ${own}. Set the same quorate.consensus on all servers.`,
    fields: { engine: own, peerEngine: peer },
  }
}

/**
 * Wraps the listener of an accepted link. If the first chunk comes from another engine, `refused` is called and the link is closed.
 * A greeting that is split across chunks is left to the listener, which fails to parse it.
 */
export function refusingOtherEngines(
  own: ConsensusName,
  link: PeerLink,
  listener: PeerLinkListener,
  refused: (peer: ConsensusName) => void,
): PeerLinkListener {
  let verdict: 'unknown' | 'passed' | 'refused' = 'unknown'
  return {
    received(bytes, start, end) {
      if (verdict === 'unknown') {
        const peer = (end - start < 4 ? own : engineOfGreeting(readInt32(bytes, start))) ?? own
        verdict = peer === own ? 'passed' : 'refused'
        if (peer !== own) {
          refused(peer)
          link.close()
        }
      }
      if (verdict === 'passed') listener.received(bytes, start, end)
    },
    drained: () => listener.drained(),
    closed: (reason) => listener.closed(reason),
  }
}
