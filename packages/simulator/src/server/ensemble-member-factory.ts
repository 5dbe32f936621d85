/** How the members of simulated ensembles are configured. */
import { engineDefaults } from '@quorate/consensus/engine/engine-options'
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { zabDefaults } from '@quorate/consensus/zab/zab-ports'
import type { PeerDriver } from '@quorate/replica/composition/server-driver'
import { ServerReplica, type ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import { replicaDefaults } from '@quorate/replica/replica-options'
import { superDigest } from '../client/super-user.ts'
import { cursorSigner } from './cursor-signer.ts'
import type { EnsembleMemberOptions } from './ensemble-member-options.ts'
import type { EnsembleSettings } from './ensemble-settings.ts'
import type { Member, SimulatedMemberDriver } from './simulated-member-driver.ts'

/** Ticks are short, so that a short run has many elections and timeouts. */
export const memberTiming: { readonly tickTimeMs: number; readonly initLimit: number } = {
  tickTimeMs: 200,
  initLimit: 10,
}

const shortElections = {
  minNotificationIntervalMs: 100,
  maxNotificationIntervalMs: 2_000,
  finalizeWaitMs: 50,
}

export function timingOf({ hasDefaultTiming }: Partial<EnsembleSettings>): typeof memberTiming {
  const { tickTimeMs, initLimit } = hasDefaultTiming === true ? engineDefaults : memberTiming
  return { tickTimeMs, initLimit }
}

export function memberOptions(
  serverId: number,
  settings: EnsembleSettings,
  parts: {
    readonly random: () => number
    readonly digestMismatched: (zxid: number) => void
  },
): EnsembleMemberOptions {
  const { tickTimeMs, initLimit } = timingOf(settings)
  const { preferredIds } = settings
  const isShort = settings.hasDefaultTiming !== true
  return {
    replica: {
      ...replicaDefaults,
      serverId,
      tickTimeMs,
      minSessionTimeoutMs: 400,
      maxSessionTimeoutMs: 50 * tickTimeMs,
      snapCount: settings.snapCount,
      expirySliceCost: settings.expirySliceCost,
      reconfigEnabled: true,
      superDigest,
      cursorSigner,
      enforceQuota: true,
      keeperApi: settings.keeperApi,
      localSessionsEnabled: settings.localSessions !== 'none',
      localSessionsUpgradingEnabled: settings.localSessions === 'upgraded',
      containerCheckIntervalMs: settings.containerCheckIntervalMs,
      holdsConnections: settings.holdsConnections,
      changeLimits: settings.streams.limits,
      membersKeepBursts: () => settings.withdrawsBursts !== true || parts.random() > 0.1,
      random: parts.random,
    },
    zab: {
      ...zabDefaults,
      serverId,
      tickTimeMs,
      initLimit,
      commitLogCount: settings.commitLogCount,
      snapshotSizeFactor: settings.snapshotSizeFactor,
      forceSnapshotSync: settings.forceSnapshotSync,
      zxidCounterMax: settings.zxidCounterMax,
      leaderDiskLagMs: settings.leaderDiskLagMs,
      hasObserverMasters: settings.hasObserverMasters,
      reconfigEnabled: true,
      standaloneEnabled: false,
      ...(isShort && shortElections),
    },
    electionHandshakeTimeoutMs: isShort ? 500 : engineDefaults.electionHandshakeTimeoutMs,
    saysAllAddresses: false,
    isReadOnlyModeEnabled: settings.isReadOnlyModeEnabled,
    leaderZone: preferredIds && {
      name: 'a',
      isOwn: preferredIds.includes(serverId),
      stableTicks: 2,
    },
    ledger: {
      treeOptions: {
        extendedTypesEnabled: true,
        digestMismatched: ({ zxid }) => parts.digestMismatched(zxid),
      },
      journal: settings.streams.journal,
      loadSliceBytes: settings.loadSliceBytes,
      logOptions: { preallocateBytes: 8_192, fileSizeMax: 65_536 },
      snapshotOptions: { writesLastZxid: settings.snapshotsHaveOutcomes },
    },
  }
}

/** Creates the real member. Tests substitute faulty ones. */
export function createEnsembleMember(
  driver: SimulatedMemberDriver,
  options: EnsembleMemberOptions,
): Member {
  return asMember(new ServerReplica(replicaPartsOf(driver, options)))
}

export function replicaPartsOf(
  driver: SimulatedMemberDriver,
  options: EnsembleMemberOptions,
  peers: PeerDriver = driver,
): ServerReplicaParts {
  const { consensus = 'zab', zab, electionHandshakeTimeoutMs, saysAllAddresses } = options
  const { disk, dataDirectory, logDirectory } = driver
  return {
    options: options.replica,
    driver,
    isDiskless: zab.isDiskless,
    storage: { ...options.ledger, disk, dataDirectory, logDirectory },
    ensemble: {
      consensus,
      engine: { ...zab, electionHandshakeTimeoutMs, saysAllAddresses },
      isReadOnlyModeEnabled: options.isReadOnlyModeEnabled,
      leaderZone: options.leaderZone,
      peers,
    },
  }
}

/** Adds the methods through which the driver reaches any member, including one that a test substitutes. */
export function asMember(replica: ServerReplica): ServerReplica & Member {
  return Object.assign(replica, {
    sessionsView: () => replica.inspection.sessionsView(),
    learnerConnected: (link: PeerLink) => replica.accept('quorum', link),
    observerConnected: (link: PeerLink) => replica.accept('observer-master', link),
    electionConnected: (link: PeerLink) => replica.accept('election', link),
  })
}
