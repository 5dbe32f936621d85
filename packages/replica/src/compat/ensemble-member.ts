/** The form of a member's replica that takes one options object and one driver. It adds no behaviour to `ServerReplica`. */
import type { ConsensusName, LearnerView } from '@quorate/consensus/engine/engine'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type {
  ConsensusHost,
  LeaderHost,
  LeaderTerm,
  LearnerHost,
  LearnerTerm,
  Proposal,
} from '@quorate/consensus/engine/terms'
import type { ZabOptions } from '@quorate/consensus/zab/zab-ports'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { Disk } from '@quorate/log/disk/disk'
import type { HistorySettings } from '../composition/disk-storage.ts'
import type { PeerDriver, ServerDriver } from '../composition/server-driver.ts'
import { ServerReplica } from '../composition/server-replica.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaReport } from '../driver-port.ts'
import type { Counters, ServerView, SessionsView, WatchesView } from '../monitoring/inspection.ts'
import type { EnsembleParts } from '../member/ensemble-deployment.ts'
import type { ReplicaOptions } from '../replica-options.ts'

/** The ports of a `ServerReplica` in one object, with a dial method for each peer port. */
export interface MemberDriver<Code extends string = string>
  extends ServerDriver<Code>, Omit<PeerDriver, 'dial'> {
  readonly disk: Disk
  /** dataDir and dataLogDir; their files are in the folder version-2. */
  readonly dataDirectory: string
  readonly logDirectory: string
  /** @param addresses where the server listens; if empty or absent, the addresses in the membership are used */
  dialQuorum(serverId: number, listener: DialListener, addresses?: readonly HostPort[]): Dialling
  /** Called only in an ensemble with observer masters. */
  dialObserverMaster(serverId: number, listener: DialListener): Dialling
  /** @param addresses where the server listens; if empty, the addresses in the membership are used */
  dialElection(serverId: number, listener: DialListener, addresses: readonly HostPort[]): Dialling
}

export interface EnsembleMemberOptions {
  readonly replica: ReplicaOptions
  /** Default `zab`. */
  readonly consensus?: ConsensusName
  /** The options of the engine, whichever it is. Its server ID and tick are the replica's. */
  readonly zab: ZabOptions
  /** How long a peer may take to identify itself on the election port. */
  readonly electionHandshakeTimeoutMs: number
  /** Whether peers are sent all addresses of this server, and not just the first (`multiAddress.enabled`). */
  readonly saysAllAddresses: boolean
  /** Whether clients may read while there is no leader (`readonlymode.enabled`). */
  readonly isReadOnlyModeEnabled: boolean
  readonly leaderZone?: EnsembleParts['leaderZone']
  readonly history: HistorySettings
}

/** @deprecated Use {@link ServerReplica} with `ensemble`. Its `inspection`, `engineStatus` and `accept` replace the methods here. */
export class EnsembleMember extends ServerReplica implements ConsensusHost {
  constructor(options: EnsembleMemberOptions, driver: MemberDriver) {
    const { zab, electionHandshakeTimeoutMs, saysAllAddresses } = options
    const { disk, dataDirectory, logDirectory } = driver
    super({
      options: options.replica,
      driver,
      isDiskless: zab.isDiskless,
      storage: { ...options.history, disk, dataDirectory, logDirectory },
      ensemble: {
        consensus: options.consensus ?? 'zab',
        engine: { ...zab, electionHandshakeTimeoutMs, saysAllAddresses },
        isReadOnlyModeEnabled: options.isReadOnlyModeEnabled,
        leaderZone: options.leaderZone,
        peers: peerDriverOf(driver),
      },
    })
  }

  learnerConnected(link: PeerLink): PeerLinkListener {
    return this.accept('quorum', link)
  }

  observerConnected(link: PeerLink): PeerLinkListener {
    return this.accept('observer-master', link)
  }

  electionConnected(link: PeerLink): PeerLinkListener {
    return this.accept('election', link)
  }

  whenLogRests(done: () => void): void {
    this.whenLogIdle(done)
  }

  learners(): Iterable<LearnerView> {
    return this.engineStatus()?.learners ?? []
  }

  get pendingSyncCount(): number {
    return this.engineStatus()?.pendingSyncCount ?? 0
  }

  get observerMasterId(): number | undefined {
    return this.engineStatus()?.observerMasterId
  }

  connections(): Iterable<ClientConnection> {
    return this.inspection.connections()
  }

  view(): ServerView {
    return this.inspection.view()
  }

  sessionsView(): SessionsView | undefined {
    return this.inspection.sessionsView()
  }

  watchesView(): WatchesView | undefined {
    return this.inspection.watchesView()
  }

  counters(): Counters {
    return this.inspection.counters()
  }

  resetStats(): void {
    this.inspection.resetStats()
  }

  leadingStarted(term: LeaderTerm): LeaderHost {
    return this.terms.leadingStarted(term)
  }

  learningStarted(term: LearnerTerm): LearnerHost {
    return this.terms.learningStarted(term)
  }

  termEnded(reason = '', contactMs?: number): void {
    this.terms.termEnded(reason, contactMs)
  }

  membershipChanged(text: string): void {
    this.terms.membershipChanged(text)
  }

  entered(): void {
    this.terms.entered()
  }

  applied(proposal: Proposal): void {
    this.terms.applied(proposal)
  }

  txnApplied(lengthBytes: number): void {
    this.terms.txnApplied(lengthBytes)
  }

  reconfigAnswered(connection: ClientConnection): void {
    this.terms.reconfigAnswered(connection)
  }

  report(report: ReplicaReport): void {
    const driver: ServerDriver = this.terms.driver
    driver.report(report)
  }
}

export function peerDriverOf(driver: MemberDriver): PeerDriver {
  return {
    memberships: driver.memberships,
    membershipWrites: driver.membershipWrites,
    dialChanges: driver.dialChanges?.bind(driver),
    dial(port, serverId, listener, addresses) {
      if (port === 'quorum') return driver.dialQuorum(serverId, listener, addresses)
      if (port === 'election') return driver.dialElection(serverId, listener, addresses)
      return driver.dialObserverMaster(serverId, listener)
    },
  }
}
