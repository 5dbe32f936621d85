/** The public API of the server package. */
export {
  type AdminConfig,
  type CfgEntry,
  type ConfigArea,
  ConfigError,
  type ConfigErrorCode,
  type ConfigFile,
  type ConfigKey,
  configKeys,
  type ConfigNotice,
  type ConfigSources,
  decodeConfigText,
  describeKind,
  type EffectiveSetting,
  type EnrolmentConfig,
  type EnsembleConfig,
  type JoinConfig,
  type MetricsPortConfig,
  type ObserverRange,
  parseJvmFlags,
  parseMyId,
  parseObserverRange,
  parseZooCfg,
  type PartitionConfig,
  readConfigFile,
  resolveConfig,
  type ResolvedConfig,
  type ServerConfig,
  type StorageConfig,
  type StorageMode,
  storageModes,
  suggestChoice,
  type SystemProperty,
  usesHttp,
  type ValueKind,
} from '@quorate/config'
export {
  type CertificateOptions,
  decodeJaas,
  describeTlsError,
  DevelopmentCa,
  digestCredentialsOf,
  fileBytesMax,
  type IssuedCertificate,
  type IssueOptions,
  type JaasFile,
  type JaasModule,
  type JaasProperties,
  jaasSection,
  type JaasSection,
  kerberosModuleOf,
  parseJaas,
  readJaasFile,
  readTlsClientOptions,
  type TlsClientSettings,
} from '@quorate/security'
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
export { dynamicFilePath, formatDynamicFile, type MembershipFiles } from '@quorate/config/internal'
export { FileMembershipStore } from './membership-store/file-membership-store.ts'
export { DataLock, lockDirectories, type Releasable } from './storage/data-lock.ts'
export type { ObservedRole } from './features/diagnosis/role-periods.ts'
export type { ServerDiagnosis } from './features/diagnosis/server-diagnosis.ts'
export type { ElectionEvent, StallEvent } from './features/diagnosis/server-events.ts'
export { lastContactOf } from './features/diagnosis/session-cause.ts'
export { type EndedSession, lastConnectionOf } from './features/diagnosis/session-records.ts'
export type { Machine } from './machine.ts'
export type {
  EnsembleView,
  FileRange,
  InspectedServer,
  ListedConnection,
  ServerMode,
} from './four-letter-words/inspected-server.ts'
// For the admin commands and for tools that ask servers for their state.
export { notServing } from './four-letter-words/answer.ts'
export { type AutopilotReport, autopilotReport } from './four-letter-words/autopilot-word.ts'
export { javaSocketAddress, lastOperationName } from './four-letter-words/connection-words.ts'
export { javaAverage } from './four-letter-words/java-text.ts'
export {
  askWord,
  type MemberProbe,
  parseSrvr,
  probeMember,
  type ProbeOptions,
  type ServingMember,
  type WordAnswer,
  zxidLag,
} from './four-letter-words/probe-member.ts'
export { monitorValues } from './four-letter-words/server-words.ts'
export { makeDurableDirectory } from './disk/durable-directory.ts'
export { nativeDecompressor } from './platform/native-gzip.ts'
export { nativePlatform } from './platform/native-platform.ts'
export { NodeDisk, type NodeDiskOptions } from './disk/node-disk.ts'
export type { SyncMode } from './disk/sync-mode.ts'
export type { RunningServer } from './lifecycle/running-server.ts'
export { startServer, startStandaloneServer } from './lifecycle/start-server.ts'
export { type RecoveredTree, recoverTree, recoveryFailed } from './storage/recovered-tree.ts'
export { replicaOptionsOf, storageOf, type TreeNotices } from './lifecycle/server-options.ts'
export { ExitCode, ServerError, type ServerErrorCode } from './lifecycle/server-error.ts'
export { checkSecurity, openHttps, type ServerSecurity } from './lifecycle/server-security.ts'
export { Server } from './server.ts'
export type { ServerOptions } from './lifecycle/server-inputs.ts'
export type { LogCode } from '@quorate/consensus'
export { type LogLine, type LogLevel, type LogSink, ServerLog } from './logging/server-log.ts'
export { packageVersion } from './monitoring/server-version.ts'
export { missingDataWarnings } from './storage/missing-data.ts'
export { isDiskFull } from './disk/disk-full.ts'
export { editConfigBytes, setZooCfgKey, zooCfgValue } from '@quorate/config/internal'
// For tools that read or change the engine of a stopped server.
export {
  type ConsensusName,
  consensusNames,
  formatHardState,
  type HardState,
  hardStateFileName,
  memberHardState,
} from '@quorate/consensus'
export {
  conversionFileName,
  type DataEngine,
  type EngineMarker,
  engineMarkerText,
  readDataEngine,
  readEngineMarker,
  readRestoreMarker,
  readSmallFile,
  readStoredEngine,
  rejoinAdvice,
  writeEngineMarker,
  writeRestoreMarker,
} from './storage/data-engine.ts'
export { logMarkerPath, logMarkerText } from './storage/log-marker.ts'
export { removeScratchStores, ScratchStore } from './storage/scratch-store.ts'
export { SnapshotJob } from './storage/snapshot-job.ts'
export type { DirectoryTree } from './storage/group-directories.ts'
export { checkPartitioning } from './storage/partition-check.ts'
export { checkDirectoryEngine } from './storage/engine-check.ts'
// For tools that read or change the RocksDB store of a stopped server.
export { RocksDirectory, type RocksDirectoryOptions } from './storage/rocksdb/rocks-directory.ts'
export {
  checkStorage,
  type MachineStores,
  type TreeStores,
  treeStoresOf,
} from './storage/tree-stores.ts'
export { storeDirectoryOf } from './storage/rocksdb/store-files.ts'
// For `quorate leave`.
export {
  type JoinEndpoint,
  type LeaveTarget,
  openJoinEndpoint,
  openLeaveTarget,
} from './join/open-leave.ts'
// For the admin server.
export { RateLimitedLog } from './logging/rate-limited-log.ts'
export type { Transfer } from './features/maintenance/leadership.ts'
export type { DrainStatus, Maintenance } from './features/maintenance/maintenance.ts'
export {
  MaintenanceError,
  type MaintenanceErrorCode,
} from './features/maintenance/maintenance-error.ts'
export type { ServerOperations } from './server-operations.ts'
export { listeningHost } from './network/addresses.ts'
export { plainAddress } from '@quorate/client/internal'
export type { HttpsAcceptor } from '@quorate/security/tls'
export type { ServerMetrics, ServingMetrics } from './monitoring/server-metrics.ts'
export { startServerAlone } from './compat/start-server-alone.ts'
