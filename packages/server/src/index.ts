/** The public API of the server package. */
export * from './config/index.ts'
// For tools that read the files of a membership store.
export {
  type Member,
  type Membership,
  membershipInNode,
  membershipOf,
  type MembershipStore,
  parseMembership,
} from '@quorate/consensus'
export {
  type ConfigurationDisk,
  blockingConfigurationDisk,
} from './membership-store/configuration-disk.ts'
export { dynamicFilePath, formatDynamicFile } from './membership-store/dynamic-file.ts'
export { FileMembershipStore } from './membership-store/file-membership-store.ts'
export type { MembershipFiles } from './membership-store/membership-files.ts'
export { DataLock, lockDirectories, type Releasable } from './data-lock.ts'
export type { Machine } from './machine.ts'
export type { ServerMode } from './four-letter-words/inspected-server.ts'
export { makeDurableDirectory } from './durable-directory.ts'
export { ExitCode } from './exit-code.ts'
export { nativeDecompressor } from './native-gzip.ts'
export { nativePlatform } from './native-platform.ts'
export { NodeDisk, type NodeDiskOptions } from './node-disk.ts'
export type { SyncMode } from './sync-mode.ts'
export type { RunningServer } from './running-server.ts'
export { startServer, startServerAlone, startStandaloneServer } from './start-server.ts'
export { type RecoveredTree, recoverTree } from './recovered-tree.ts'
export { replicaOptionsOf } from './server-options.ts'
export { ServerError, type ServerErrorCode } from './server-error.ts'
export { Server, type ServerOptions } from './server.ts'
export type { LogCode } from '@quorate/consensus'
export { type LogLine, type LogLevel, type LogSink, ServerLog } from './server-log.ts'
export { packageVersion } from './server-version.ts'
export { missingDataWarnings } from './storage/missing-data.ts'
export { isDiskFull } from './disk-full.ts'
export { editConfigBytes } from './config/sources/config-text.ts'
