/** The public API of @quorate/tree. */
export { isAllowed, maskDigests } from './acl/acl-check.ts'
export {
  agentIdentity,
  identitiesLength,
  type Identity,
  ipIdentity,
  isAgent,
  isSuper,
  superIdentity,
} from './acl/identity.ts'
export { type OwnerKind, ttlOf } from './store/node-owner.ts'
export type { NodeReader } from './store/node-reader.ts'
export type { CleanableKind, PathPage } from './store/owner-index.ts'
export type { Pin } from './stored/cache/prefetcher.ts'
export type {
  CacheCounters,
  FrozenChanges,
  TreeStorage,
  TreeStorageOptions,
} from './stored/cache/tree-storage.ts'
export { absent, IntField, LongField, type NodeStore, rootNode } from './store/node-store.ts'
export {
  decodeOutcome,
  type KeptOutcome,
  type Outcome,
  outcomeBytesMax,
  type OutcomeTable,
} from './outcomes/outcome-table.ts'
export { outcomeHeadBytes, outcomesPerSession } from './outcomes/outcome-rings.ts'
export type { OutcomeBounds, OutcomeImage } from './outcomes/outcome-walk.ts'
export { seedPathHash } from './store/path-hash.ts'
export type { ControlChange, ControlListener, ControlView } from './partition/control-table.ts'
export type { PartitionChange } from './partition/partition-change.ts'
export type { SubtreeScan } from './partition/subtree-scan.ts'
export type { ChangeRecorder, WrittenData } from './apply/change-recorder.ts'
export type { PathObserver, TxnMoment } from './apply/txn-applier.ts'
export type { Preparer } from './prepare/preparer.ts'
export type { PreparerOptions, RequestContext } from './prepare/request-context.ts'
export { RequestCheck } from './prepare/request-check.ts'
export { isUndeletable } from './prepare/reserved-paths.ts'
export { isCreate, WriteRequest } from './prepare/write-request.ts'
export type { PathSpan } from './prepare/sequential-path.ts'
export type { SessionEnd } from './sessions/session-ends.ts'
export type { DigestHalves, SnapshotImage, TreeLoader } from './snapshot/snapshot-image.ts'
export { Tree, type TreeOptions, type TxnRecorder } from './tree.ts'
export { TreeError, type TreeErrorCode } from './tree-error.ts'
export type { TxnResult } from './apply/txn-result.ts'
export { type Watcher, type WatchKind, WatchTable } from './watches/watch-table.ts'
export { compareKeys, keyAfter, prefixRange, scanAll } from './stored/ports/key-order.ts'
export {
  type ExportedFiles,
  type FilePiece,
  keyLengthMax,
  type KeyRange,
  type KeyValue,
  type KeyValueReader,
  type KeyValueStore,
  type KeyValueView,
  type StoreDone,
  type StoreStatistics,
  type StoreWriteOptions,
  WriteBatch,
} from './stored/ports/key-value-store.ts'
export type { StoreOperation } from './stored/ports/memory-store.ts'
export {
  MemoryStoreDirectory,
  type MemoryStoreOptions,
} from './stored/ports/memory-store-directory.ts'
export type { ImportedFiles, StoreDirectory } from './stored/ports/store-directory.ts'
export {
  readTreeRecord,
  storedFormatVersion,
  type TreeRecord,
} from './stored/format/tree-record.ts'
export { StoreBuilder, type StoreBuilderOptions } from './stored/build/store-builder.ts'
export { StoredImage } from './stored/stored-image.ts'
export { type NodeProgress, readStoredTree } from './stored/read-stored-tree.ts'
export { SnapshotCheck } from './snapshot/snapshot-check.ts'
