/** Decides how many unanswered writes a server allows the clients that have `Capability.bursts` (ADR 106). */
import {
  burstRequestBytesMin,
  burstWritesMax,
  ordinaryWritesMax,
} from '@quorate/protocol/client/bursts'
import type { ReplicaOptions } from '../replica-options.ts'

/** @param hasRoom whether the tables that would hold the outcomes have room for bursts */
export function offeredWritesMax(
  options: Pick<ReplicaOptions, 'juteMaxBuffer' | 'membersKeepBursts'>,
  hasRoom: boolean,
): number {
  const takesQuery = options.juteMaxBuffer >= burstRequestBytesMin
  return hasRoom && takesQuery && options.membersKeepBursts() ? burstWritesMax : ordinaryWritesMax
}
