/** The resolved and validated configuration of one server. Code that uses it does not need to parse any settings. */
import type { LoadPolicy } from '@quorate/cluster/load/observer-demand'
import type { SessionAttempt } from '@quorate/replica/replica-options'
import { type AdminConfig, adminOf, shareQuorumStores } from './admin/admin-config.ts'
import { type MetricsPortConfig, metricsPortOf } from './admin/metrics-config.ts'
import {
  type AuditConfig,
  auditOf,
  type SecurityConfig,
  securityOf,
  type SessionSecretConfig,
  sessionSecretOf,
} from './security/security-config.ts'
import { autoscaleOf } from './scaling/autoscale-config.ts'
import type { SystemProperty } from './sources/jvm-flags.ts'
import type { BackupConfig } from './storage/backup-config.ts'
import { clientAddressOf, staticClientAddressOf } from './ensemble/client-address.ts'
import { clientPortsOf, type ClientTlsConfig } from './security/client-tls-config.ts'
import { type AutopilotConfig, autopilotOf } from './scaling/autopilot-config.ts'
import { ConfigError, type ConfigNotice, printable } from './problems/config-problem.ts'
import { consensusOf } from './ensemble/consensus-config.ts'
import { directoriesOf } from './storage/directories.ts'
import { type EnsembleConfig, ensembleOf, ensembleOptionsOf } from './ensemble/ensemble-config.ts'
import { findEnrolment, joinOf } from './scaling/join-config.ts'
import type { JoinConfig } from './scaling/join-settings.ts'
import { type PartitionConfig, partitionsOf } from './scaling/partition-config.ts'
import { findMembership, type FoundMembership, standaloneMember } from './membership/membership.ts'
import { type KerberosConfig, kerberosConfigOf } from './security/kerberos-config.ts'
import {
  type ClientSaslConfig,
  clientSaslConfigOf,
  type JaasSource,
  jaasSourceOf,
} from './security/sasl-config.ts'
import { type EffectiveSetting, Settings } from './settings/settings.ts'
import {
  noticeDisagreements,
  noticeInertKeys,
  noticeInferredSettings,
} from './settings/source-notices.ts'
import { storageOf, type StorageSettings } from './storage/storage-config.ts'
import {
  type ConfigFile,
  type ConfigReading,
  type ReadFile,
  readTextFile,
} from './sources/config-text.ts'
import { type Environment, findJavaOptions } from './sources/java-options.ts'
import type { UnevaluatedOption } from './sources/unevaluated-options.ts'
import { checkRequirements, type Demands } from './settings/dropped-requirements.ts'
import { type LiveConfig, liveConfigOf } from './reload/live-config.ts'
import type { RawSetting } from './settings/raw-setting.ts'
import { parseZooCfg } from './sources/zoo-cfg.ts'

export interface ServerConfig extends StorageSettings, SecurityConfig, SessionSecretConfig {
  /** The path of the configuration file. Undefined for the built-in default. */
  readonly configFile: string | undefined
  /** Undefined: all addresses. */
  readonly clientAddress: string | undefined
  /** 0: any free port. If only `secureClientPort` is set, this and `clientAddress` describe that port. */
  readonly clientPort: number
  /** Absent if no client port uses TLS. */
  readonly clientTls?: ClientTlsConfig | undefined
  readonly dataDir: string
  readonly dataLogDir: string
  readonly createsDataDir: boolean
  readonly tickTimeMs: number
  readonly minSessionTimeoutMs: number
  readonly maxSessionTimeoutMs: number
  /** 0: no limit. */
  readonly maxClientCnxns: number
  /** 0: no limit. */
  readonly maxCnxns: number
  /** −1: the default. */
  readonly listenBacklog: number
  readonly clientTcpKeepAlive: boolean
  readonly sessionlessTimeoutMs: number
  readonly fourLetterWords: ReadonlySet<string> | 'all'
  /** Those of `csnp`, `rqld` and `ydld` that the whitelist names. `'all'` does not include the others. */
  readonly keeperControlWords: readonly string[]
  readonly juteMaxBuffer: number
  /** `multiRead.maxOps`; 0 or less: no limit. */
  readonly multiReadOperationsMax: number
  /** `multiRead.maxResponseBytes`; 0 or less: no limit. */
  readonly multiReadBytesMax: number
  readonly globalOutstandingLimit: number
  readonly outstandingBytesMax: number
  /** `quorate.slowRequestMs`; 0 turns the log event off. */
  readonly slowRequestMs: number
  /** `quorate.traces.endpoint`. It may contain credentials. */
  readonly tracesEndpoint?: string
  /** `quorate.longWatchPathBytes` */
  readonly longWatchPathBytesMax: number
  /** `quorate.memoryBytesMax`. Default: the container's limit, or the machine's memory. */
  readonly memoryBytesMax?: number | undefined
  /** 0: no such limit. */
  readonly requestThrottleMaxRequests: number
  /** The longest that a request may wait before it is refused. 0: no limit. */
  readonly throttledOpWaitMs: number
  readonly connectionThrottle: ConnectionThrottleOptions
  readonly enforceQuota: boolean
  /** `quorate.keeperApi` */
  readonly keeperApi: boolean
  /** `quorate.zone` */
  readonly zone?: string | undefined
  readonly reconfigEnabled: boolean
  readonly extendedTypesEnabled: boolean
  readonly containerCheckIntervalMs: number
  readonly containerMaxPerMinute: number
  readonly containerMaxNeverUsedIntervalMs: number
  /** `java.security.auth.login.config` */
  readonly jaas?: JaasSource | undefined
  readonly clientSasl: ClientSaslConfig
  readonly kerberos: KerberosConfig
  readonly logLevel: string
  /** `quorate.logFormat`. If absent, the destination of the log decides. */
  readonly logFormat?: string
  /** `quorate.drainTimeout` */
  readonly drainTimeoutMs: number
  /** Absent: the load is not measured. A standalone server ignores it. */
  readonly autoscale?: LoadPolicy
  /** Absent: the tree is not partitioned. */
  readonly partitions?: PartitionConfig
  /** Absent: no backups are scheduled. */
  readonly backup?: BackupConfig
  /** Absent: no audit log is written. */
  readonly audit?: AuditConfig
  /** Absent: the admin server is disabled. `startServer` ignores it; `startAdmin` opens its port. */
  readonly admin?: AdminConfig | undefined
  /** Absent: metrics have no port of their own. `startAdmin` opens this port too. */
  readonly metricsPort?: MetricsPortConfig | undefined
  /** Absent on a standalone server. */
  readonly autopilot?: AutopilotConfig
  /** Absent unless the server joins an ensemble or admits others. Only `startServer` acts on it. */
  readonly join?: JoinConfig
  /** Undefined: the server runs standalone. */
  readonly ensemble: EnsembleConfig | undefined
}

export interface ConnectionThrottleOptions {
  /** The bucket's capacity, in new sessions. 0 disables the throttle. */
  readonly tokens: number
  /** `fillCount` tokens are added per interval of this length. */
  readonly fillTimeMs: number
  readonly fillCount: number
  /** The minimum time between changes of the drop probability. −1 disables random rejection. */
  readonly freezeTimeMs: number
  /** Added to the drop probability when the bucket is empty. */
  readonly dropIncrease: number
  /** Subtracted from the drop probability when the bucket is nearly full. */
  readonly dropDecrease: number
  /** The bucket counts as nearly full if at most this fraction of its tokens is missing. */
  readonly decreaseRatio: number
  /** The cost in tokens of each kind of session request. If undefined, each costs 1. */
  readonly weights: Readonly<Record<SessionAttempt, number>> | undefined
}

/** The inputs from which a configuration is resolved. */
export interface ConfigSources {
  /** From `readConfigFile`. Undefined: the built-in default. */
  readonly file: ConfigFile | undefined
  /** Usually `process.env`. If given, its option variables and the environment files beside zoo.cfg are read. */
  readonly environment?: Environment
  /** From `withServiceDefaults`. */
  readonly unevaluated?: readonly UnevaluatedOption[]
  /** From the command line: a key, its value and the flag it came with. */
  readonly flags?: readonly SystemProperty[]
  /** Reads myid, the dynamic configuration file, environment files and option files. Default: from disk. */
  readonly readFile?: ReadFile
}

export interface ResolvedConfig {
  readonly config: ServerConfig
  readonly notices: readonly ConfigNotice[]
  /** Each value that the server runs with, and each one that is set without effect. */
  readonly settings: readonly EffectiveSetting[]
}

/** A resolved configuration in a form that can cross threads. */
export interface ConfigState extends Omit<ResolvedConfig, 'config'> {
  readonly live: LiveConfig
  /** The winning assignments. They include secrets. */
  readonly assignmentByName: ReadonlyMap<string, RawSetting>
  /** Undefined on a standalone server. `isKept`: the server writes it to its files. */
  readonly membership:
    | { readonly text: string; readonly version: number; readonly isKept: boolean }
    | undefined
}

/** The configuration of a server without a zoo.cfg. Only this machine can reach it. */
const embeddedZooCfg = 'tickTime=2000\nclientPort=2181\nclientPortAddress=127.0.0.1\ndataDir=data\n'

/**
 * Reads files and lists directories, but changes nothing.
 * @throws ConfigError
 */
export function resolveConfig(sources: ConfigSources): ResolvedConfig {
  const { config, state } = resolveState(sources)
  return { config, notices: state.notices, settings: state.settings }
}

/** Like {@link resolveConfig}, with what a reload compares. */
export function resolveState(sources: ConfigSources): {
  readonly config: ServerConfig
  readonly state: ConfigState
} {
  const settings = new Settings()
  try {
    const file = sources.file ?? { path: 'built-in default', text: embeddedZooCfg }
    const reading = {
      configFile: sources.file?.path,
      fileName: file.path,
      bytes: file.bytes ?? Buffer.from(file.text),
      readFile: sources.readFile ?? readTextFile,
    }
    const demands = gather(settings, sources, { ...reading, text: file.text })
    const { config, found } = configOf(settings, reading)
    checkRequirements(settings, demands, {
      isEnsemble: found.isEnsemble,
      hasClientTls: config.clientTls !== undefined,
      hasPeerTls: config.ensemble?.peerTls !== undefined,
    })
    const files = config.ensemble?.membershipFiles
    const { text, version } = found.membership
    const assignments = settings.keys.flatMap(({ name }) => settings.raw(name))
    const state: ConfigState = {
      live: liveConfigOf(settings),
      notices: settings.notices,
      settings: [
        ...settings.effective(found.isEnsemble),
        ...membershipRows(settings, config, found),
      ],
      assignmentByName: new Map(
        assignments.map((it) => [it.key.name.endsWith('.*') ? it.name : it.key.name, it]),
      ),
      membership: files && { text, version, isKept: files.areKept },
    }
    return { config, state }
  } catch (error) {
    if (error instanceof ConfigError) error.notices = settings.notices
    throw error
  }
}

function gather(
  settings: Settings,
  sources: ConfigSources,
  reading: ConfigReading & { readonly text: string },
): Demands {
  const { configFile, fileName, bytes, text, readFile } = reading
  const { environment } = sources
  const options = findJavaOptions(environment ?? {}, environment && configFile, readFile)
  for (const notice of options.notices) settings.notice(notice)
  settings.addProperties(options.properties)
  const entries = parseZooCfg(text, fileName)
  settings.addFile(entries, {
    path: fileName,
    isBuiltIn: configFile === undefined,
    hasByteOrderMark: bytes[0] === 0xef && bytes[1] === 0xbb,
  })
  for (const { name, value, origin } of sources.flags ?? []) settings.addFlag(name, value, origin)
  noticeInferredSettings(settings)
  noticeDisagreements(settings)
  const unevaluated = [...(sources.unevaluated ?? []), ...options.unevaluated]
  return { ...options, unevaluated, entries, fileName }
}

function configOf(settings: Settings, reading: ConfigReading) {
  const { configFile, fileName } = reading
  const found = findEnrolment(settings, reading) ?? findMembership(settings, reading)
  noticeStandalone(settings, found)
  shareQuorumStores(settings)
  noticeInertKeys(settings, found.isEnsemble)
  const staticAddress = staticClientAddressOf(settings)
  const directories = directoriesOf(settings, reading.bytes)
  const join = joinOf(settings, found)
  const common = {
    configFile,
    ...(join && { join }),
    ...directories,
    ...auditOf(settings, directories.dataDir),
    ...autoscaleOf(settings),
    ...liveConfigOf(settings),
    ...(settings.has('quorate.logFormat') && { logFormat: settings.text('quorate.logFormat') }),
    ...(settings.has('quorate.traces.endpoint') && {
      tracesEndpoint: settings.text('quorate.traces.endpoint'),
    }),
    ...partitionsOf(settings, found),
    ...connectionsOf(settings),
    ...sessionTimesOf(settings),
    ...sessionSecretOf(settings),
    ...storageOf(settings),
    ...requestsOf(settings),
    jaas: jaasSourceOf(settings),
    clientSasl: clientSaslConfigOf(settings),
    kerberos: kerberosConfigOf(settings),
    ...(found.isEnsemble && { autopilot: autopilotOf(settings, found) }),
  }
  const consensus = consensusOf(settings, found)
  const options = found.isEnsemble
    ? {
        ...ensembleOptionsOf(settings, join),
        ...consensus,
        ...(common.partitions && { isReadOnlyModeEnabled: false }),
      }
    : undefined
  settings.throwProblems()
  const { dataDir } = common
  if (dataDir === '') throw missing('dataDir', fileName, 'dataDir=/var/lib/quorate')
  checkSessionTimes(common)
  const ensemble = options && ensembleOf(settings, options, { ...reading, dataDir, found })
  const member =
    ensemble === undefined ? standaloneMember(found) : configuredMember(found, ensemble)
  const plain = clientAddressOf(settings, staticAddress, { member, found })
  const { clientPort, ...ports } = clientPortsOf(settings, plain, { member, found })
  const admin = adminOf(settings, ports.clientTls?.tls)
  const security = securityOf(settings, ports.clientTls?.tls, admin?.https?.tls)
  settings.throwProblems()
  if (clientPort === undefined) throw missing('clientPort', fileName, 'clientPort=2181')
  const http = { admin, metricsPort: metricsPortOf(settings) }
  const config: ServerConfig = { ...common, ...security, ...ports, ...http, clientPort, ensemble }
  return { config, found }
}

/** The server line that the ports must agree with. A server that joins derives its line from the ports instead. */
function configuredMember(
  { membership, enrolment }: FoundMembership,
  { serverId }: EnsembleConfig,
) {
  return enrolment === undefined ? membership.memberById.get(serverId) : undefined
}

/** The values that come from myid and from the dynamic configuration file. */
function membershipRows(
  settings: Settings,
  { ensemble, dataDir }: ServerConfig,
  found: FoundMembership,
): readonly EffectiveSetting[] {
  if (found.enrolment?.serverId === 0) return []
  const isDynamic = settings.has('dynamicConfigFile') || found.enrolment !== undefined
  const lines = isDynamic ? found.membership.text.split('\n') : []
  const rows = lines.map((line) => [...line.split('=', 2), found.origin])
  if (ensemble !== undefined) rows.push(['myid', String(ensemble.serverId), `${dataDir}/myid`])
  return rows.map((row) => {
    const [name = '', value = '', origin] = row.map(printable)
    return { name, value, origin, isInEffect: true }
  })
}

function noticeStandalone(settings: Settings, found: FoundMembership): void {
  const member = standaloneMember(found)
  if (member === undefined) return
  settings.warn(
    'CONFIG_SERVER_LINE_IGNORED',
    `server.${member.id} is the only server line, so the server runs standalone and does not open its peer ports. For an ensemble of one, set standaloneEnabled=false.`,
  )
}

function missing(key: string, file: string, example: string): ConfigError {
  return new ConfigError(
    'CONFIG_KEY_MISSING',
    `${file}: ${key} is not set. Add a line such as ${example}.`,
  )
}

function connectionsOf(settings: Settings) {
  return {
    listenBacklog: settings.integer('clientPortListenBacklog'),
    clientTcpKeepAlive: settings.switch('clientTcpKeepAlive'),
    sessionlessTimeoutMs: settings.integer('nio.sessionlessCnxnTimeout'),
  }
}

function sessionTimesOf(settings: Settings) {
  const tickTimeMs = settings.integer('tickTime')
  const min = settings.integer('minSessionTimeout')
  const max = settings.integer('maxSessionTimeout')
  const minSessionTimeoutMs = min === -1 ? tickTimeMs * 2 : min
  const maxSessionTimeoutMs = max === -1 ? tickTimeMs * 20 : max
  settings.settle('minSessionTimeout', minSessionTimeoutMs)
  settings.settle('maxSessionTimeout', maxSessionTimeoutMs)
  return { tickTimeMs, minSessionTimeoutMs, maxSessionTimeoutMs }
}

function checkSessionTimes(
  config: Pick<ServerConfig, 'minSessionTimeoutMs' | 'maxSessionTimeoutMs' | 'tickTimeMs'>,
): void {
  const { minSessionTimeoutMs, maxSessionTimeoutMs, tickTimeMs } = config
  if (minSessionTimeoutMs <= maxSessionTimeoutMs) return
  throw new ConfigError(
    'CONFIG_CONTRADICTION',
    `minSessionTimeout (${minSessionTimeoutMs} ms) is greater than maxSessionTimeout (${maxSessionTimeoutMs} ms). Change one of them. With this tickTime, their defaults are ${2 * tickTimeMs} ms and ${20 * tickTimeMs} ms.`,
  )
}

function requestsOf(settings: Settings) {
  return {
    juteMaxBuffer: settings.integer('jute.maxbuffer'),
    multiReadOperationsMax: settings.integer('multiRead.maxOps'),
    multiReadBytesMax: settings.integer('multiRead.maxResponseBytes'),
    globalOutstandingLimit: settings.integer('globalOutstandingLimit'),
    memoryBytesMax: settings.optional('quorate.memoryBytesMax') as number | undefined,
    longWatchPathBytesMax: settings.integer('quorate.longWatchPathBytes'),
    outstandingBytesMax: settings.integer('quorate.globalOutstandingBytes'),
    requestThrottleMaxRequests: settings.integer('request_throttle_max_requests'),
    throttledOpWaitMs: settings.integer('throttled_op_wait_time'),
    connectionThrottle: connectionThrottleOf(settings),
    enforceQuota: settings.switch('enforceQuota'),
    keeperApi: settings.switch('quorate.keeperApi'),
    zone: settings.optional('quorate.zone') as string | undefined,
    reconfigEnabled: settings.switch('reconfigEnabled'),
    extendedTypesEnabled: settings.switch('extendedTypesEnabled'),
    containerCheckIntervalMs: settings.integer('znode.container.checkIntervalMs'),
    containerMaxPerMinute: settings.integer('znode.container.maxPerMinute'),
    containerMaxNeverUsedIntervalMs: settings.integer('znode.container.maxNeverUsedIntervalMs'),
  }
}

function connectionThrottleOf(settings: Settings): ConnectionThrottleOptions {
  return {
    tokens: settings.integer('connection_throttle_tokens'),
    fillTimeMs: settings.integer('connection_throttle_fill_time'),
    fillCount: settings.integer('connection_throttle_fill_count'),
    freezeTimeMs: settings.integer('connection_throttle_freeze_time'),
    dropIncrease: settings.decimal('connection_throttle_drop_increase'),
    dropDecrease: settings.decimal('connection_throttle_drop_decrease'),
    decreaseRatio: settings.decimal('connection_throttle_decrease_ratio'),
    weights: settings.switch('connection_throttle_weight_enabled')
      ? {
          create: settings.integer('connection_throttle_global_session_weight'),
          reattach: settings.integer('connection_throttle_renew_session_weight'),
        }
      : undefined,
  }
}

/** Whether the configuration asks for any HTTP port. */
export function usesHttp(config: ServerConfig): boolean {
  return config.admin !== undefined || config.metricsPort !== undefined
}
