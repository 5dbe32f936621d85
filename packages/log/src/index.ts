/** The public API of the log package. */
export type { ByteSource } from './disk/chunk-reader.ts'
export * from './snapshot/compression.ts'
export * from './disk/data-directories.ts'
export * from './disk/disk.ts'
export * from './log-error.ts'
export * from './txn-log/log-file-reader.ts'
export * from './txn-log/log-places.ts'
export { isSuccessor, type LogHeader, unsyncedBytesMax } from './txn-log/log-format.ts'
export * from './disk/memory-disk.ts'
export { DiskError } from './disk/memory-file.ts'
export { type LogTail, settleTail } from './txn-log/torn-tail.ts'
export * from './txn-log/txn-log-reader.ts'
export * from './txn-log/txn-log-writer.ts'
export * from './recovery/sliced-load.ts'
export * from './snapshot/snappy-writer.ts'
export * from './snapshot/snapshot-reader.ts'
export * from './snapshot/snapshot-writer.ts'
export * from './disk/epoch-files.ts'
export { preallocationStep } from './txn-log/preallocation.ts'
export {
  findPurgeable,
  purge,
  purgeableBytes,
  type PurgeOptions,
  snapshotRetainCountMin,
} from './recovery/purge.ts'
export {
  recover,
  type Recovery,
  type RecoveryDone,
  type RecoveryOptions,
  type RecoveryReport,
  type RecoveryTarget,
} from './recovery/recovery.ts'
export * from './tools/describe-txn.ts'
export * from './tools/log-tools.ts'
export * from './txn-log/truncate-log.ts'
export * from './transfer/received-state.ts'
export * from './transfer/state-spool.ts'
export { StateTail } from './transfer/state-tail.ts'
export * from './transfer/state-stream-scanner.ts'
export * from './disk/steps.ts'
export * from './backup/backup-error.ts'
export * from './backup/backup-state.ts'
export * from './backup/log-replay.ts'
export * from './backup/read-backup.ts'
export * from './backup/scratch-tree.ts'
export * from './snapshot/snapshot-copy.ts'
export {
  isStoredDirectory,
  listMarkers,
  markerFormat,
  storedDataFormat,
  writeMarker,
} from './recovery/checkpoint-marker.ts'
export * from './recovery/stored/checkpoints.ts'
export * from './recovery/stored/flushing-pacing.ts'
export * from './recovery/stored/migrate-to-memory.ts'
export * from './recovery/stored/new-store.ts'
export {
  mayBeDamage,
  OpenStore,
  storeFailed,
  type StoreLocation,
} from './recovery/stored/open-store.ts'
export { requestStoreCheck } from './recovery/stored/store-check.ts'
export * from './recovery/stored/stored-recovery.ts'
export * from './disk/partition-marker.ts'
