/** The public API of @quorate/tree. */
export { isAllowed, maskDigests } from './acl-check.ts'
export { identitiesLength, type Identity, ipIdentity, isSuper, superIdentity } from './identity.ts'
export { type OwnerKind, ttlOf } from './node-owner.ts'
export { absent, IntField, LongField, type NodeStore, rootNode } from './node-store.ts'
export {
  type KeptOutcome,
  type Outcome,
  outcomeBytesMax,
  type OutcomeTable,
} from './outcome-table.ts'
export { outcomesPerSession } from './outcome-rings.ts'
export { type OutcomeBounds, outcomeHeadBytes, type OutcomeImage } from './outcome-walk.ts'
export { seedPathHash } from './path-hash.ts'
export type { Preparer } from './preparer.ts'
export type { PreparerOptions, RequestContext } from './request-context.ts'
export { RequestCheck } from './request-check.ts'
export type { PathSpan } from './sequential-path.ts'
export type { SessionEnd } from './session-ends.ts'
export * from './snapshot-image.ts'
export { Tree, type TreeOptions } from './tree.ts'
export { TreeError, type TreeErrorCode } from './tree-error.ts'
export type { TxnResult } from './txn-result.ts'
export type { Watcher, WatchKind, WatchTable } from './watch-table.ts'
