/** Optional parts of the protocol: bits of the `join` and `ready` messages. A server ignores those that it does not know. */
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { SnapshotStore } from '../../engine/engine-ports.ts'
import { offersHeartbeats } from '../../parts/liveness/heartbeats.ts'

const heartbeatsBit = 1
/** Only in `join`: the sender accepts the files of a key-value store in place of a snapshot. */
const storeFilesBit = 2
const backlogsBit = 4
const keeperWritesBit = 8
const expiryGraceBit = 256
/** Only in `join`. The election port has no preamble that would keep partitioned servers and others apart. */
const partitionedBit = 512
const longMultisBit = 1_024

/** The features that this server offers. */
export function featuresOf(options: EngineOptions): number {
  const heartbeats = offersHeartbeats(options) ? heartbeatsBit : 0
  return backlogsBit | keeperWritesBit | longMultisBit | expiryGraceBit | heartbeats
}

export function joinFeaturesOf(options: EngineOptions, snapshots: SnapshotStore): number {
  const files = snapshots.acceptsStoreFiles ? storeFilesBit : 0
  return featuresOf(options) | files | (options.isPartitioned === true ? partitionedBit : 0)
}

export function agreesOnPartitioning(features: number, options: EngineOptions): boolean {
  return ((features & partitionedBit) !== 0) === (options.isPartitioned === true)
}

export function includesStoreFiles(features: number): boolean {
  return (features & storeFilesBit) !== 0
}

export function includesHeartbeats(features: number): boolean {
  return (features & heartbeatsBit) !== 0
}

export function includesBacklogs(features: number): boolean {
  return (features & backlogsBit) !== 0
}

export function includesKeeperWrites(features: number): boolean {
  return (features & keeperWritesBit) !== 0
}

export function includesLongMultis(features: number): boolean {
  return (features & longMultisBit) !== 0
}

export function includesExpiryGrace(features: number): boolean {
  return (features & expiryGraceBit) !== 0
}
