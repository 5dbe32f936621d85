/**
 * Estimates the server's work for a message, in microseconds. Scheduling needs only the proportions, and an estimate keeps it
 * deterministic in the simulator.
 */

/** Of a request that is not logged, without its reply. */
export function readCost(requestBytes: number): number {
  return 2 + (requestBytes >>> 7)
}

/** A write is forwarded, replicated, checksummed, logged and applied. */
export function writeCost(requestBytes: number): number {
  return 10 + (requestBytes >>> 7)
}

export function replyCost(replyBytes: number): number {
  return replyBytes >>> 10
}

export const eventCost = 1
