/** The configuration of servers under test: short timeouts, no limits that a test would reach, and loopback addresses. */
import { rethrow } from '@quorate/log/disk/steps'
import type { StorageMode } from '@quorate/config/keys/storage-keys'
import { ConfigError } from '@quorate/config/problems/config-problem'
import {
  type ConfigSources,
  resolveConfig,
  type ResolvedConfig,
} from '@quorate/config/server-config'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import type { ConfigurationDisk } from '@quorate/server/membership-store/configuration-disk'

/** `zoo.cfg` settings by key. They add to or override the test kit's defaults. */
export type Settings = Readonly<Record<string, string | number>>

/** The storage option of servers and ensembles. */
export interface StorageOption {
  /**
   * The value of `quorate.storage`. With `rocksdb`, the server runs its cache, flushes and checkpoints on a store in memory, so it
   * needs neither files nor the native package. Default `memory`.
   */
  readonly storage?: StorageMode
}

export function storageSettings({ storage }: StorageOption): Settings {
  return storage === undefined ? {} : { 'quorate.storage': storage }
}

export const loopback = '127.0.0.1'
const dataDir = '/data'
export const configFile: string = `${dataDir}/zoo.cfg`
const myIdFile = `${dataDir}/myid`

const defaults: Settings = {
  dataDir,
  // A short tick allows short sessions, so that tests need not wait long for an expiry.
  tickTime: 100,
  minSessionTimeout: 100,
  maxSessionTimeout: 600_000,
  maxClientCnxns: 0,
  preAllocSize: 0,
  '4lw.commands.whitelist': '*',
  'quorate.history.allowAnonymous': 'true',
}

const ignoredSettingCodes: ReadonlySet<string> = new Set([
  'CONFIG_KEY_UNKNOWN',
  'CONFIG_VALUE_IGNORED',
])

/** A busy machine may stall a test for seconds, which must not make members time each other out. */
const memberDefaults: Settings = {
  ...defaults,
  initLimit: 200,
  syncLimit: 100,
  electionPortBindRetry: 1,
}

/**
 * The configuration of a standalone server.
 * @param port 0 for any free port
 * @throws ConfigError for invalid settings
 */
export function serverConfig(port: number, settings: Settings, isSecure = false): ResolvedConfig {
  const lines = { ...defaults, ...portSettings(port, isSecure), ...withProtection(settings) }
  return configOf({ file: { path: configFile, text: textOf(lines) } })
}

/** A test expires a session by its ID alone, which needs ZooKeeper's passwords. */
function withProtection(settings: Settings): Settings {
  const hasSecret = 'quorate.sessionSecretFile' in settings
  return hasSecret ? settings : { 'quorate.sessionProtection': 'off', ...settings }
}

export function portSettings(port: number, isSecure: boolean): Settings {
  const key = isSecure ? 'secureClientPort' : 'clientPort'
  return { [`${key}Address`]: loopback, [key]: port }
}

/** Writes the files that an ensemble member needs for its first start: zoo.cfg and myid. */
export function installMember(
  disk: ConfigurationDisk,
  member: {
    readonly serverId: number
    /** The lines of all members, such as `server.1`: `127.0.0.1:40001:40002:participant;127.0.0.1:40003` */
    readonly serverLines: Settings
    readonly settings: Settings
  },
): void {
  const text = textOf({
    ...memberDefaults,
    ...withProtection(member.settings),
    ...member.serverLines,
  })
  disk.replace(configFile, new TextEncoder().encode(text), rethrow)
  disk.replace(myIdFile, new TextEncoder().encode(String(member.serverId)), rethrow)
}

/** Reads the member's current files, which a reconfiguration rewrites. @throws ConfigError */
export function memberConfig(disk: ConfigurationDisk): ResolvedConfig {
  const readFile = (path: string): string | undefined => {
    const bytes = disk.read(path)
    return bytes && new TextDecoder().decode(bytes)
  }
  return configOf({ file: { path: configFile, text: readFile(configFile)! }, readFile })
}

/**
 * A server only warns about a setting that it ignores. A test would miss the warning, so the test
 * kit throws instead.
 */
function configOf(sources: ConfigSources): ResolvedConfig {
  const resolved = resolveConfig(sources)
  const ignored = resolved.notices.find(({ code }) => ignoredSettingCodes.has(code))
  if (ignored !== undefined) throw new ConfigError('CONFIG_VALUE_INVALID', ignored.message)
  if (resolved.config.backup !== undefined) {
    const message =
      'quorate.backup.dir needs a server with files, and the test kit keeps its data in memory. Run "quorate server" instead.'
    throw new ConfigError('CONFIG_UNSUPPORTED', message)
  }
  return resolved
}

/** The active configuration according to the member's files. A reconfiguration writes it to a separate file, named after its version. */
export function membershipIn(disk: ConfigurationDisk): Membership {
  const textIn = (path: string): string => new TextDecoder().decode(disk.read(path))
  const text = textIn(configFile)
  const dynamicFile = /^dynamicConfigFile=(.*)$/m.exec(text)?.[1]
  const lines =
    dynamicFile === undefined
      ? text.replaceAll(/^(?!(?:server|group|weight)\.).*\n/gm, '')
      : `${textIn(dynamicFile)}\nversion=${/[^.]*$/.exec(dynamicFile)?.[0]}`
  // Accept every membership that the server has accepted.
  return parseMembership(lines, { standaloneEnabled: false })
}

function textOf(lines: Settings): string {
  // Without partitions, the key would cause a warning.
  const moves = 'quorate.partitions' in lines && {
    'quorate.partitions.requireAdministrator': false,
  }
  return Object.entries({ ...moves, ...lines })
    .map(([key, value]) => `${key}=${value}\n`)
    .join('')
}

export interface AdminOption {
  /** Also starts the admin HTTP server with the console, on a free port unless `admin.serverPort` is set. Default false. */
  readonly admin?: boolean
}

export function adminSettings({ admin = false }: AdminOption): Settings {
  return { 'admin.enableServer': String(admin), 'admin.serverPort': 0 }
}
