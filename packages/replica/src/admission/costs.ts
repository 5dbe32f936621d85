/**
 * Estimates the server's work for a message, in microseconds. Scheduling needs only the proportions, and an estimate keeps it
 * deterministic in the simulator.
 */
import type { Thresholds } from '../front/thresholds.ts'

/** Of a request that is not logged, without its reply. */
export function readCost(requestBytes: number, { readCostMin }: Thresholds): number {
  return readCostMin + (requestBytes >>> 7)
}

/** A write is forwarded, replicated, checksummed, logged and applied. */
export function writeCost(requestBytes: number, { writeCostMin }: Thresholds): number {
  return writeCostMin + (requestBytes >>> 7)
}

/** @param visitCount the nodes that were visited to build the reply */
export function replyCost(replyBytes: number, visitCount = 0): number {
  return Math.floor(replyBytes / 1_024 + visitCount / 8)
}

export const eventCost = 1
/** A read of this cost or more is heavy. */
export const heavyCostMin = 64
/**
 * A checked login counts as heavy, so that a herd of them does not queue before other clients' reads.
 * @alias
 */
export const loginCost: number = heavyCostMin
/** An event-loop iteration is full at this cost. The system calls of small requests take several times as long. */
export const iterationCostMax = 10_000
