/** What the `quorate` command needs of the tools. It is unsupported, and may change in any release. */
export * from './files/index.ts'
export * from './reporting.ts'
export { replacedFolderName } from './commit/replica-files.ts'
export type { GroupDecision, ServerReport } from './convert/conversion-files.ts'
export * from './convert/conversion-plan.ts'
export { Conversion } from './convert/conversion.ts'
export { ConvertError } from './convert/convert-error.ts'
export { abortEngineConversion, convertEngine } from './convert/engine-conversion.ts'
export { replicasOf } from './convert/group-plan.ts'
export { isMember, rosterOf, storedClusterId } from './convert/local-server.ts'
export { convertStorage, type StorageRequest } from './convert/storage-conversion.ts'
export { backupFolder, membershipCopyPath } from './recover/commit-record.ts'
export { hasSameHistory } from './recover/new-membership.ts'
export {
  type GroupPlan,
  isLost,
  type PartitionedPlan,
} from './recover/partitioned/partitioned-plan.ts'
export * from './recover/plan-report.ts'
export { recoverServers, type Recovery, type RecoveryRequest } from './recover/recover-servers.ts'
export { epochGap, type RecoveryPlan } from './recover/recovery-plan.ts'
export type { Survivor, SurvivorName } from './recover/survivor.ts'
export type { UniqueTransactions } from './recover/unique-transactions.ts'
export { loadSource } from './restore/load-source.ts'
export type { RestoreRequest } from './restore/restoration.ts'
export { restoreServers } from './restore/restore-servers.ts'
export { type ServerList, ServerRuns } from './servers/stopped-servers.ts'
