/** Deterministic jitter that keeps observers that have lost the same server from all reconnecting at once. */

const goldenRatio = 0.618_033_988_749_895

/** This server's delay, from 0 to `limitMs`. Consecutive IDs get delays that are far apart. */
export function observerJitterMs(serverId: number, limitMs: number): number {
  const turns = Math.abs(serverId) * goldenRatio
  return Math.floor(limitMs * (turns - Math.floor(turns)))
}
