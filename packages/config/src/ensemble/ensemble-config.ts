/** What a server needs to know to be a member of an ensemble. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { MemberIdentity } from '@quorate/cluster/join/identity'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Member } from '@quorate/consensus/quorum/member'
import { zabDefaults, type ZabOptions } from '@quorate/consensus/zab/zab-ports'
import type { MembershipFiles } from '../membership/membership-files.ts'
import { ConfigError } from '../problems/config-problem.ts'
import { hasDatabase } from '../storage/directories.ts'
import type { FoundEnrolment, JoinConfig } from '../scaling/join-settings.ts'
import type { FoundMembership } from '../membership/membership.ts'
import { parseMyId } from './my-id.ts'
import { type PeerTlsConfig, peerTlsOf } from '../security/peer-tls-config.ts'
import { type PeerSaslConfig, peerSaslConfigOf } from '../security/peer-sasl-config.ts'
import { describeSetting } from '../settings/raw-setting.ts'
import { zoneOf } from '../scaling/autopilot-config.ts'
import type { Settings } from '../settings/settings.ts'
import type { ConfigReading } from '../sources/config-text.ts'

export interface EnsembleConfig {
  /** From the file `myid` in the data directory. 0 for a server that has yet to join. */
  readonly serverId: number
  /** Set at the start of a server that has joined or bootstrapped. */
  readonly identity?: MemberIdentity
  /** `quorate.consensus` */
  readonly consensus: ConsensusName
  /** `quorate.clusterId`: the ensemble that the data directory must belong to. Default: any. */
  readonly clusterId?: string | undefined
  readonly zab: Omit<ZabOptions, 'serverId' | 'tickTimeMs' | 'isDiskless'>
  /** Whether the peer ports are bound to all addresses and not just to those of the server's line. */
  readonly listensOnAllIps: boolean
  /** The number of attempts to bind the election port. 0 means unlimited. */
  readonly electionPortBindRetry: number
  /** The port on which voters serve observers, on the hosts of their quorum addresses. 0 disables it. */
  readonly observerMasterPort: number
  /** `quorum.auth.*`. Default: no SASL between servers. */
  readonly sasl?: PeerSaslConfig | undefined
  /** The timeout for connecting to a peer (`cnxTimeout`). */
  readonly connectTimeoutMs: number
  /** Whether clients may read while there is no leader. */
  readonly isReadOnlyModeEnabled: boolean
  readonly localSessionsEnabled: boolean
  readonly localSessionsUpgradingEnabled: boolean
  /** Whether the leader accepts client connections. */
  readonly leaderServes: boolean
  /** `quorate.leaderZone`, and whether this server is in it. Default: none. */
  readonly leaderZone?: { readonly name: string; readonly isOwn: boolean }
  /** Whether client connections are kept through a leader change. */
  readonly holdsConnections: boolean
  /** Whether servers may have several addresses. */
  readonly isMultiAddressEnabled: boolean
  /** Default: the peer ports are plaintext. */
  readonly peerTls?: PeerTlsConfig | undefined
  readonly membershipFiles: MembershipFiles
}

export interface EnsembleSources extends ConfigReading {
  readonly found: FoundMembership
  readonly dataDir: string
}

const { tickTimeMs: _, isDiskless: __, ...protocolDefaults } = zabDefaults

/** Smaller values are raised to this minimum, as in Apache ZooKeeper. */
const commitLogCountMin = 500

/** The ensemble settings that do not depend on this server's ID. */
export type EnsembleOptions = Omit<EnsembleConfig, 'serverId' | 'membershipFiles'>

export function ensembleOptionsOf(
  settings: Settings,
  joining: JoinConfig | undefined,
): Omit<EnsembleOptions, 'consensus'> {
  const sasl = peerSaslConfigOf(settings)
  const peerTls = peerTlsOf(settings)
  const zone = zoneOf(settings, 'quorate.leaderZone')
  return {
    zab: {
      ...zabOf(settings),
      ...(joining && { reconfigEnabled: true }),
      ...(joining?.enrolment && { standaloneEnabled: false }),
    },
    ...(peerTls && { peerTls }),
    ...(zone && { leaderZone: { name: zone, isOwn: zone === zoneOf(settings) } }),
    listensOnAllIps: settings.switch('quorumListenOnAllIPs'),
    electionPortBindRetry: settings.integer('electionPortBindRetry'),
    observerMasterPort: settings.integer('observerMasterPort'),
    ...(sasl && { sasl }),
    connectTimeoutMs: settings.integer('cnxTimeout'),
    isReadOnlyModeEnabled: settings.switch('readonlymode.enabled'),
    localSessionsEnabled: settings.switch('localSessionsEnabled'),
    localSessionsUpgradingEnabled: settings.switch('localSessionsUpgradingEnabled'),
    leaderServes: settings.switch('leaderServes'),
    holdsConnections: settings.switch('quorate.holdConnections'),
    isMultiAddressEnabled: settings.switch('multiAddress.enabled'),
  }
}

function zabOf(settings: Settings): EnsembleConfig['zab'] {
  // Only one election algorithm is supported. Reading the key reports any other value.
  settings.text('electionAlg')
  return {
    ...protocolDefaults,
    initLimit: (settings.optional('initLimit') as number | undefined) ?? 0,
    syncLimit: (settings.optional('syncLimit') as number | undefined) ?? 0,
    silentLeaderLimit: settings.decimal('quorate.silentLeaderLimit'),
    leaderDiskLagMs: settings.integer('quorate.leaderDiskLag'),
    commitLogCount: commitLogCountOf(settings),
    snapshotSizeFactor: settings.decimal('snapshotSizeFactor'),
    forceSnapshotSync: settings.switch('forceSnapshotSync'),
    reconfigEnabled: settings.switch('reconfigEnabled') || settings.switch('quorate.autopilot'),
    standaloneEnabled: settings.switch('standaloneEnabled'),
    minNotificationIntervalMs: settings.integer('fastleader.minNotificationInterval'),
    maxNotificationIntervalMs: settings.integer('fastleader.maxNotificationInterval'),
    maxTimeToWaitForEpochMs: settings.integer('leader.maxTimeToWaitForEpoch'),
    hasObserverMasters: settings.integer('observerMasterPort') !== 0,
    observerReconnectDelayMs: settings.integer('observer.reconnectDelayMs'),
    observerElectionDelayMs: settings.integer('observer.election.DelayMs'),
  }
}

/** @throws ConfigError */
export function ensembleOf(
  settings: Settings,
  options: EnsembleOptions,
  { found, configFile, fileName, dataDir, readFile }: EnsembleSources,
): EnsembleConfig {
  for (const [name, example] of limits) {
    if (options.zab[name] === 0) throw missingLimit(name, fileName, example)
  }
  if (found.enrolment !== undefined) return enrolledEnsembleOf(options, found, found.enrolment)
  const myIdPath = join(dataDir, 'myid')
  const serverId = parseMyId(myIdPath, readFile(myIdPath))
  const member = found.membership.memberById.get(serverId)
  if (member === undefined) throw notAMember(serverId, myIdPath, found)
  noticeServer(settings, member)
  checkMayVote(settings, dataDir)
  const { reconfigEnabled } = options.zab
  if (reconfigEnabled) checkCanBeRewritten(settings, configFile)
  return {
    ...options,
    serverId,
    membershipFiles: {
      serverId,
      configFile: configFile === undefined ? undefined : resolve(configFile),
      found: found.membership,
      areKept: reconfigEnabled,
      isMultiAddressEnabled: options.isMultiAddressEnabled,
    },
  }
}

function enrolledEnsembleOf(
  options: EnsembleOptions,
  { membership: found }: FoundMembership,
  { serverId, membershipFile }: FoundEnrolment,
): EnsembleConfig {
  const { isMultiAddressEnabled } = options
  const files = { configFile: membershipFile, isSingleFile: true, areKept: true }
  return {
    ...options,
    serverId,
    membershipFiles: { ...files, serverId, found, isMultiAddressEnabled },
  }
}

/** The keys that an ensemble requires, with typical values for the error message. */
const limits = [
  ['initLimit', 10],
  ['syncLimit', 5],
] as const

function missingLimit(name: string, fileName: string, example: number): ConfigError {
  return new ConfigError(
    'CONFIG_KEY_MISSING',
    `${fileName}: ${name} is not set, but an ensemble member needs it. Add a line such as ${name}=${example}.`,
  )
}

function commitLogCountOf(settings: Settings): number {
  const count = settings.integer('commitLogCount')
  if (count >= commitLogCountMin) return count
  settings.settle('commitLogCount', commitLogCountMin)
  settings.warn(
    'CONFIG_VALUE_RAISED',
    `commitLogCount=${count} is raised to the minimum of ${commitLogCountMin}, as in Apache ZooKeeper.`,
  )
  return commitLogCountMin
}

function notAMember(serverId: number, myIdPath: string, { membership, origin }: FoundMembership) {
  const ids = [...membership.memberById.keys()].join(', ')
  return new ConfigError(
    'MYID_NOT_A_MEMBER',
    `${myIdPath} contains the id ${serverId}, but ${origin} lists only the servers ${ids}. Correct myid, or add a server.${serverId} line.`,
  )
}

function noticeServer(settings: Settings, { id, isVoter }: Member): void {
  // A session id has one byte for the server id, as in Apache ZooKeeper.
  if (id > 255) {
    settings.warn(
      'CONFIG_SERVER_ID_LARGE',
      `Server id ${id} is above 255, so its session ids can collide with those of another server. Use an id from 1 to 254.`,
    )
  }
  if (id % 256 === 255) {
    settings.warn(
      'CONFIG_SERVER_ID_RESERVED',
      `Server id ${id} is reserved: session ids that start with 0xff look like TTL nodes. This server issues session ids that start with 0x7f instead. Apache ZooKeeper refuses ids above 254 when extendedTypesEnabled is set. Use an id from 1 to 254.`,
    )
  }
  const type = isVoter ? 'participant' : 'observer'
  const setting = settings.raw('peerType').at(-1)
  const isOverridden = setting !== undefined && settings.optional('peerType') !== type
  settings.settle('peerType', type)
  if (!isOverridden) return
  settings.warn(
    'CONFIG_PEER_TYPE_OVERRIDDEN',
    `${describeSetting(setting)} is ignored, because the line server.${id} makes this server ${isVoter ? 'a' : 'an'} ${type}.`,
  )
}

/**
 * With db.autocreate=false, an Apache member without data does not vote until it has synchronised, unless the operator has created
 * the file `initialize`. Quorate has no such state, so it refuses to start in exactly that case.
 */
function checkMayVote(settings: Settings, dataDir: string): void {
  if (settings.switch('db.autocreate')) return
  const marker = join(dataDir, 'initialize')
  const setting = settings.raw('db.autocreate')[0]!
  if (existsSync(marker)) {
    settings.warn(
      'CONFIG_SAFETY_LOWERED',
      `${marker} allows this member to vote without data, despite db.autocreate=false. Quorate does not delete the file; delete it after this start.`,
    )
    return
  }
  if (hasDatabase(dataDir) || setting.apacheIgnores !== undefined) return
  throw new ConfigError(
    'CONFIG_UNSUPPORTED',
    `${describeSetting(setting)} forbids a member without data to vote, and ${dataDir} has no data. Restore the data. If the ensemble is new, or a quorum of the other members is running, create the file ${marker}, start the server, and then delete the file.`,
  )
}

/** A reconfiguration rewrites zoo.cfg, and server lines on the command line would contradict the result. */
function checkCanBeRewritten(settings: Settings, configFile: string | undefined): void {
  const isFromFile = ['server.*', 'group.*', 'weight.*', 'dynamicConfigFile'].every((name) =>
    settings.raw(name).every(({ source }) => source.line !== undefined),
  )
  if (configFile !== undefined && isFromFile) return
  const on = ['reconfigEnabled', 'quorate.autopilot'].find((name) => settings.switch(name))
  const key = on === undefined ? 'quorate.joinSecretFile' : `${on}=true`
  throw new ConfigError(
    'CONFIG_CONTRADICTION',
    `${key} needs the server lines in a zoo.cfg, which the server rewrites after each reconfiguration. Move them from the command line to that file, or remove ${key}.`,
  )
}
