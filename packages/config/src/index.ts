/** The public interface of the configuration reader. */
export type { AdminConfig } from './admin/admin-config.ts'
export type { MetricsPortConfig } from './admin/metrics-config.ts'
export type { ConfigArea, ConfigKey, ValueKind } from './keys/config-key.ts'
export { configKeys } from './keys/config-keys.ts'
export { ConfigError, type ConfigErrorCode, type ConfigNotice } from './problems/config-problem.ts'
export { describeKind, suggestChoice } from './values/config-value.ts'
export type { EnsembleConfig } from './ensemble/ensemble-config.ts'
export type { EnrolmentConfig, JoinConfig } from './scaling/join-settings.ts'
export type { PartitionConfig } from './scaling/partition-config.ts'
export { parseJvmFlags, type SystemProperty } from './sources/jvm-flags.ts'
export { parseMyId } from './ensemble/my-id.ts'
export {
  type ConfigSources,
  type ResolvedConfig,
  resolveConfig,
  type ServerConfig,
  usesHttp,
} from './server-config.ts'
export { type CfgEntry, parseZooCfg } from './sources/zoo-cfg.ts'
export type { EffectiveSetting } from './settings/settings.ts'
export { type ConfigFile, decodeConfigText, readConfigFile } from './sources/config-text.ts'
export { type ObserverRange, parseObserverRange } from './scaling/autoscale-config.ts'
export { type StorageMode, storageModes } from './keys/storage-keys.ts'
export type { StorageConfig } from './storage/storage-config.ts'
