/** `quorate/server`: everything that `@quorate/server` exports. */
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export { plainAddress } from '@quorate/client/node/host-resolver'
export type { AdminConfig } from '@quorate/config/admin/admin-config'
export type { MetricsPortConfig } from '@quorate/config/admin/metrics-config'
export type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
export { parseMyId } from '@quorate/config/ensemble/my-id'
export type { ConfigArea, ConfigKey, ValueKind } from '@quorate/config/keys/config-key'
export { configKeys } from '@quorate/config/keys/config-keys'
export { type StorageMode, storageModes } from '@quorate/config/keys/storage-keys'
export { dynamicFilePath, formatDynamicFile } from '@quorate/config/membership/dynamic-file'
export type { MembershipFiles } from '@quorate/config/membership/membership-files'
export {
  ConfigError,
  type ConfigErrorCode,
  type ConfigNotice,
} from '@quorate/config/problems/config-problem'
export { type ObserverRange, parseObserverRange } from '@quorate/config/scaling/autoscale-config'
export type { EnrolmentConfig, JoinConfig } from '@quorate/config/scaling/join-settings'
export type { PartitionConfig } from '@quorate/config/scaling/partition-config'
export {
  type ConfigSources,
  resolveConfig,
  type ResolvedConfig,
  type ServerConfig,
  usesHttp,
} from '@quorate/config/server-config'
export type { EffectiveSetting } from '@quorate/config/settings/settings'
export {
  type ConfigFile,
  decodeConfigText,
  editConfigBytes,
  readConfigFile,
} from '@quorate/config/sources/config-text'
export { parseJvmFlags, type SystemProperty } from '@quorate/config/sources/jvm-flags'
export { type CfgEntry, parseZooCfg } from '@quorate/config/sources/zoo-cfg'
export { setZooCfgKey, zooCfgValue } from '@quorate/config/sources/zoo-cfg-edit'
export type { StorageConfig } from '@quorate/config/storage/storage-config'
export { describeKind, suggestChoice } from '@quorate/config/values/config-value'
export { type ConsensusName, consensusNames } from '@quorate/consensus/engine/engine'
export type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
export {
  formatHardState,
  type HardState,
  hardStateFileName,
  memberHardState,
} from '@quorate/consensus/engine/hard-state'
export type { LogCode } from '@quorate/consensus/log-codes/log-codes'
export type { Member } from '@quorate/consensus/quorum/member'
export { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
export { membershipInNode, parseMembership } from '@quorate/consensus/quorum/parse-membership'
export {
  type CertificateOptions,
  DevelopmentCa,
  type IssuedCertificate,
  type IssueOptions,
} from '@quorate/security/development-ca'
export { digestCredentialsOf } from '@quorate/security/sasl/digest-users'
export {
  decodeJaas,
  fileBytesMax,
  type JaasFile,
  type JaasModule,
  type JaasProperties,
  jaasSection,
  type JaasSection,
  kerberosModuleOf,
  parseJaas,
  readJaasFile,
} from '@quorate/security/sasl/jaas'
export { readTlsClientOptions, type TlsClientSettings } from '@quorate/security/tls/client-options'
export type { HttpsAcceptor } from '@quorate/security/tls/https-acceptor'
export { describeTlsError } from '@quorate/security/tls/tls-errors'
export { startServerAlone } from '@quorate/server/compat/start-server-alone'
export { isDiskFull } from '@quorate/server/disk/disk-full'
export { makeDurableDirectory } from '@quorate/server/disk/durable-directory'
export { NodeDisk, type NodeDiskOptions } from '@quorate/server/disk/node-disk'
export type { SyncMode } from '@quorate/server/disk/sync-mode'
export type { ObservedRole } from '@quorate/server/features/diagnosis/role-periods'
export type { ServerDiagnosis } from '@quorate/server/features/diagnosis/server-diagnosis'
export type { ElectionEvent, StallEvent } from '@quorate/server/features/diagnosis/server-events'
export { lastContactOf } from '@quorate/server/features/diagnosis/session-cause'
export {
  type EndedSession,
  lastConnectionOf,
} from '@quorate/server/features/diagnosis/session-records'
export type { Transfer } from '@quorate/server/features/maintenance/leadership'
export type { DrainStatus, Maintenance } from '@quorate/server/features/maintenance/maintenance'
export {
  MaintenanceError,
  type MaintenanceErrorCode,
} from '@quorate/server/features/maintenance/maintenance-error'
export { notServing } from '@quorate/server/four-letter-words/answer'
export {
  autopilotReport,
  type AutopilotReport,
} from '@quorate/server/four-letter-words/autopilot-word'
export {
  javaSocketAddress,
  lastOperationName,
} from '@quorate/server/four-letter-words/connection-words'
export type {
  EnsembleView,
  FileRange,
  InspectedServer,
  ListedConnection,
  ServerMode,
} from '@quorate/server/four-letter-words/inspected-server'
export { javaAverage } from '@quorate/server/four-letter-words/java-text'
export {
  askWord,
  type MemberProbe,
  parseSrvr,
  probeMember,
  type ProbeOptions,
  type ServingMember,
  type WordAnswer,
  zxidLag,
} from '@quorate/server/four-letter-words/probe-member'
export { monitorValues } from '@quorate/server/four-letter-words/server-words'
export {
  type JoinEndpoint,
  type LeaveTarget,
  openJoinEndpoint,
  openLeaveTarget,
} from '@quorate/server/join/open-leave'
export type { RunningServer } from '@quorate/server/lifecycle/running-server'
export { ExitCode, ServerError, type ServerErrorCode } from '@quorate/server/lifecycle/server-error'
export type { ServerOptions } from '@quorate/server/lifecycle/server-inputs'
export {
  replicaOptionsOf,
  storageOf,
  type TreeNotices,
} from '@quorate/server/lifecycle/server-options'
export {
  checkSecurity,
  openHttps,
  type ServerSecurity,
} from '@quorate/server/lifecycle/server-security'
export { startServer, startStandaloneServer } from '@quorate/server/lifecycle/start-server'
export { RateLimitedLog } from '@quorate/server/logging/rate-limited-log'
export {
  type LogLevel,
  type LogLine,
  type LogSink,
  ServerLog,
} from '@quorate/server/logging/server-log'
export type { Machine } from '@quorate/server/machine'
export {
  blockingConfigurationDisk,
  type ConfigurationDisk,
} from '@quorate/server/membership-store/configuration-disk'
export { FileMembershipStore } from '@quorate/server/membership-store/file-membership-store'
export type { ServerMetrics, ServingMetrics } from '@quorate/server/monitoring/server-metrics'
export { packageVersion } from '@quorate/server/monitoring/server-version'
export { listeningHost } from '@quorate/server/network/addresses'
export { nativeDecompressor } from '@quorate/server/platform/native-gzip'
export { nativePlatform } from '@quorate/server/platform/native-platform'
export { Server } from '@quorate/server/server'
export type { ServerOperations } from '@quorate/server/server-operations'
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
} from '@quorate/server/storage/data-engine'
export { DataLock, lockDirectories, type Releasable } from '@quorate/server/storage/data-lock'
export { checkDirectoryEngine } from '@quorate/server/storage/engine-check'
export type { DirectoryTree } from '@quorate/server/storage/group-directories'
export { logMarkerPath, logMarkerText } from '@quorate/server/storage/log-marker'
export { missingDataWarnings } from '@quorate/server/storage/missing-data'
export { checkPartitioning } from '@quorate/server/storage/partition-check'
export {
  type RecoveredTree,
  recoverTree,
  recoveryFailed,
} from '@quorate/server/storage/recovered-tree'
export {
  RocksDirectory,
  type RocksDirectoryOptions,
} from '@quorate/server/storage/rocksdb/rocks-directory'
export { storeDirectoryOf } from '@quorate/server/storage/rocksdb/store-files'
export { removeScratchStores, ScratchStore } from '@quorate/server/storage/scratch-store'
export { SnapshotJob } from '@quorate/server/storage/snapshot-job'
export {
  checkStorage,
  type MachineStores,
  type TreeStores,
  treeStoresOf,
} from '@quorate/server/storage/tree-stores'

warnOfUnsupportedNode()
