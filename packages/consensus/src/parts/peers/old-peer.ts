/** An ensemble rolls only from the previous release. A server that has evidence of an older peer reports it with this event. */
import type { EngineReport } from '../../engine/engine-ports.ts'

/** The oldest release of Quorate that may run in an ensemble with this one. */
export const oldestPeerRelease = '0.9.0'

/** @param release the peer's version, if it has stated one */
export function peerTooOld(serverId: number, release?: string): EngineReport {
  const found = release === undefined ? 'an old release of Quorate' : `Quorate ${release}`
  return {
    level: 'error',
    code: 'PEER_TOO_OLD',
    message: `Server ${serverId} runs ${found}, but this release can share an ensemble only with ${oldestPeerRelease} or later. Stop all members, upgrade each of them, and start them again.`,
    fields: { serverId },
  }
}
