/** The parts that a server has only as a member of an ensemble: its membership, its peer ports and its connections to peers. */
import type { ProofWatch } from '@quorate/cluster/peer-proof/proof-watch'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { ServerConfig } from '@quorate/config/server-config'
import type { PeerPort as PortName } from '@quorate/consensus/engine/engine'
import { engineDefaults } from '@quorate/consensus/engine/engine-options'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { isNewServer } from '@quorate/log/damage/discard-marker'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { EnsembleParts } from '@quorate/replica/member/ensemble-deployment'
import { blockingDisk } from '../disk/node-disk.ts'
import type { ServerObserver } from '../core/server-observers.ts'
import { monotonicMs } from '../event-loop/timers.ts'
import type { LogLine, LogSink } from '../logging/server-log.ts'
import type { Machine } from '../machine.ts'
import { FileMembershipStore } from '../membership-store/file-membership-store.ts'
import type {
  BoundAddress,
  ClientPort,
  ServedConnection,
} from '../network/client-port/client-port.ts'
import { PeerPort } from '../network/peer-ports/peer-port.ts'
import { PeerSockets } from '../network/peer-ports/peer-sockets.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import type { ServerSecurity } from '../lifecycle/server-security.ts'
import { recoveryFailed } from '../storage/recovery-failure.ts'
import { MemberAddresses } from './member-addresses.ts'
import { isShadowedName, outwardHostsTo } from './outward-hosts.ts'
import { OwnPorts } from './own-ports.ts'
import { PeerConnections, type PeerConnectionsOptions } from './peer-connections.ts'
import { PeerQuestions, type PeerQuestionsOptions } from './peer-questions.ts'
import { QuorumAlarm } from './quorum-alarm.ts'
import { TermRecord } from './term-record.ts'
import { memoryBudgetOf } from '../memory/memory-budget.ts'

export interface EnsembleOptions {
  readonly config: EnsembleConfig
  /** Called after the committed or the pending configuration has changed. */
  readonly membershipChanged?: (() => void) | undefined
  readonly security: Pick<ServerSecurity, 'peerTls' | 'peerSasl'>
  readonly machine: Machine
  readonly log: LogSink
  readonly loginFailed: (address: string) => void
  /** Receives the events of the membership files, which are never rate-limited. */
  readonly unlimitedLog: LogSink
  /** Default: the links between members carry no proof of the ensemble's identity. */
  readonly peerProof?: ProofWatch | undefined
  /** The driver is created after the ensemble, and is not accessed during construction. */
  readonly driver: () => ReplicaDriver
  readonly observer: Pick<ServerObserver, 'membershipChanged' | 'dialFailed'>
  readonly partitions?: PeerConnectionsOptions['partitions']
  readonly answer: PeerQuestionsOptions['answer']
}

/** How long a connection between servers is silent before the operating system probes it. */
const keepAliveDelayMs = 10_000
/** The interval between attempts to bind an address that could not be bound at first. */
const lateBindIntervalMs = 5_000
/** The interval between checks whether the server's own name resolves to another address. */
const ownNameIntervalMs = 30_000

export class Ensemble {
  readonly config: EnsembleConfig
  readonly memberships: MembershipStore
  readonly terms: TermRecord
  readonly questions: PeerQuestions
  /** See `LeaderZone.unfit`. */
  readonly unfit: Uint8Array = new Uint8Array(new SharedArrayBuffer(1))
  readonly #options: EnsembleOptions
  readonly #files: FileMembershipStore
  readonly #sockets: PeerSockets
  readonly #addresses: MemberAddresses
  readonly #connections: PeerConnections
  readonly #alarm: QuorumAlarm
  readonly #enter = (event: () => void): void => this.#options.driver().enter(event)
  /** A failure says nothing about the member, because the quorum port of an Apache ZooKeeper follower is closed. */
  readonly #dialQuietly: PeerQuestionsOptions['dial'] = (id, listener) =>
    this.#connections.dial('quorum', id, listener, [], () => {})
  #ports: OwnPorts | undefined
  #outwardHosts: readonly string[] = []
  #isRecovered = false

  /** @throws ServerError RECOVERY_FAILED if a configuration file has disappeared since it was read */
  constructor(options: EnsembleOptions) {
    const { config, machine, log, driver, observer } = options
    const { serverId } = config
    const replica = (): ReplicaDriver['replica'] => driver().replica
    this.config = config
    this.#options = options
    this.#files = openMemberships(options)
    const tls = options.security.peerTls?.create(this.#files, log)
    this.#sockets = new PeerSockets({ keepAliveDelayMs, upgrade: tls })
    this.#addresses = new MemberAddresses(this.#files, this.#sockets.names)
    let active = this.#files.committed
    const memberships = new ObservedMemberships(this.#files, () => {
      observer.membershipChanged(active, this.#files.committed)
      active = this.#files.committed
      this.#ports?.follow(this.#own, this.#outwardHosts)
      this.#addresses.refresh()
      tls?.membershipChanged()
      options.membershipChanged?.()
    })
    this.memberships = memberships
    this.terms = new TermRecord({ serverId, log, replica })
    this.#alarm = new QuorumAlarm({
      serverId,
      memberships,
      log,
      lastHeardAtMs: (id) => replica().engineStatus()?.lastContactMsByServerId.get(id),
    })
    this.questions = new PeerQuestions({
      serverId,
      memberships,
      dial: this.#dialQuietly,
      enter: this.#enter,
      answer: options.answer,
    })
    this.#connections = new PeerConnections({
      questions: this.questions,
      config,
      memberships,
      sockets: this.#sockets,
      machine,
      replica,
      partitions: options.partitions,
      enter: this.#enter,
      dialFailed: (id, reason) => {
        this.#alarm.dialFailed(id, reason, monotonicMs())
        observer.dialFailed(id)
      },
      gate: options.peerProof?.openGate({
        clock: { after: (delayMs, run) => driver().after(delayMs, run) },
        timeoutMs: config.connectTimeoutMs,
        log,
        proofFailed: (_reason, address) => address !== undefined && options.loginFailed(address),
        dial: this.#dialQuietly,
      }),
      authentication: options.security.peerSasl?.({
        hasElectionHello: config.consensus === 'zab',
        memberHosts: () => memberHostsOf(memberships),
        timeoutMs: config.connectTimeoutMs,
        enter: this.#enter,
        log,
        loginFailed: options.loginFailed,
      }),
    })
  }

  /** Where the client port is bound. A reconfiguration may move it. */
  get bound(): BoundAddress | undefined {
    return this.#ports?.bound
  }

  /** This server in the active configuration. */
  get #own(): Member | undefined {
    return this.memberships.committed.memberById.get(this.config.serverId)
  }

  /** The options that make the replica a member of the ensemble. */
  replicaParts(config: ServerConfig, isDiskless: boolean): EnsembleParts {
    const { tickTimeMs, juteMaxBuffer } = config
    const { learnerQueueBytes, commitLogBytes } = memoryBudgetOf(config)
    const { consensus, serverId, zab, isMultiAddressEnabled, isReadOnlyModeEnabled } = this.config
    return {
      consensus,
      engine: {
        ...zab,
        serverId,
        tickTimeMs,
        // One value of the largest accepted size must fit in a learner's queue.
        learnerQueueBytesMax: Math.max(
          Math.min(zab.learnerQueueBytesMax, learnerQueueBytes),
          4 * juteMaxBuffer,
        ),
        commitLogBytesMax: commitLogBytes,
        electionHandshakeTimeoutMs: engineDefaults.electionHandshakeTimeoutMs,
        saysAllAddresses: isMultiAddressEnabled,
        // The data groups share these options. After `accept-loss --discard`, one server with their history needs this server's votes.
        isNewServer:
          ifReadable(() => isNewServer(blockingDisk(), versionDirectory(config.dataDir))) === true,
      },
      // Disks of equal size fill up together, leaving no server that can lead. Read-only mode lets the members keep serving reads.
      isReadOnlyModeEnabled: isReadOnlyModeEnabled || isDiskless,
      leaderZone: this.config.leaderZone && { ...this.config.leaderZone, unfit: this.unfit },
      peers: {
        memberships: this.memberships,
        membershipWrites: this.#files.writes,
        dial: (...request) => this.#connections.dial(...request),
        dialChanges: (id, listener) => this.questions.dialChanges(id, listener),
      },
    }
  }

  /**
   * Opens the client port and the peer ports.
   * @throws ServerError PEER_PORT_UNAVAILABLE, CLIENT_PORT_UNAVAILABLE
   */
  async openPorts(client: ClientPort<ServedConnection>): Promise<void> {
    const { log } = this.#options
    this.#ports = new OwnPorts({
      election: this.#peerPort('election'),
      quorum: this.#peerPort('quorum'),
      observerMaster: this.#peerPort('observer-master'),
      observerMasterPort: this.config.observerMasterPort,
      observerMasterUnavailable: ({ message }) =>
        log.write({ level: 'warn', code: 'OBSERVER_MASTER_PORT_UNAVAILABLE', message }),
      client,
      moved: ({ address, port }) =>
        log.write({
          level: 'info',
          code: 'PORTS_MOVED',
          message: `The ports now match the active configuration. Clients connect to ${address}:${port}.`,
        }),
      moveFailed: ({ message }) => log.write({ level: 'error', code: 'PORT_MOVE_FAILED', message }),
    })
    await this.#ports.open(this.#own)
    if (!this.config.listensOnAllIps) this.#addresses.onRefresh = () => void this.#listenOutward()
    this.#addresses.refresh()
  }

  /** Compatibility: Apache ZooKeeper listens only on loopback if its own name resolves to that, and the ensemble never forms. */
  async #listenOutward(): Promise<void> {
    const [own, second] = this.#own?.quorumAddresses ?? []
    const isShadowed = own !== undefined && second === undefined && (await isShadowedName(own.host))
    const hosts = isShadowed ? await outwardHostsTo(memberHostsOf(this.memberships)) : []
    // The ports stay open while the routes are down.
    if ((isShadowed && hosts.length === 0) || hosts.join() === this.#outwardHosts.join()) return
    this.#outwardHosts = hosts
    this.#ports!.follow(this.#own, hosts)
    if (!isShadowed) return
    const message = `${own.host} resolves to a loopback address on this machine, which other members cannot reach, so the peer ports also listen on ${hosts.join(' and ')}. If the members know ${own.host} by another address, put that one in /etc/hosts or set quorumListenOnAllIPs=true, and restart.`
    this.#options.log.write({ level: 'warn', code: 'PEER_NAME_IS_LOOPBACK', message })
  }

  /** Call this when the history is loaded and the first election has begun. */
  recovered(): void {
    this.#isRecovered = true
    this.terms.meters.observe(this.#options.driver().replica.state)
  }

  eventEnded(): void {
    if (this.#isRecovered) this.terms.meters.observe(this.#options.driver().replica.state)
    this.#connections.settleEarlyLearners()
  }

  /** Call this for each event that the replica logs. */
  reported({ code, fields }: LogLine): void {
    if (code === 'LEARNER_SYNC') this.terms.meters.learnerSynchronised(fields?.['kind'])
  }

  ticked(): void {
    this.#alarm.ticked(monotonicMs(), this.terms.meters.outage)
  }

  /** Stops accepting connections. Existing connections stay open. */
  closePorts(): void {
    this.#ports?.close()
    this.#addresses.close()
  }

  /** Drops all connections to peers at once. */
  destroyConnections(): void {
    this.#sockets.destroyAll()
  }

  /** Closes the connections to peers, and waits for the membership files, which the next start reads. */
  async close(): Promise<void> {
    await this.#sockets.closeAll()
    this.questions.close()
    await new Promise<void>((resolve) => this.#files.writes.whenIdle(resolve))
  }

  #peerPort(port: PortName): PeerPort {
    const { listensOnAllIps, electionPortBindRetry } = this.config
    const { log } = this.#options
    const name = port === 'observer-master' ? 'observer master' : port
    return new PeerPort({
      name,
      listensOnAllIps,
      // The server starts without the observer master port, so it does not wait for it.
      bindAttemptsMax: port === 'observer-master' ? 1 : electionPortBindRetry,
      lateBindIntervalMs,
      ownNameIntervalMs,
      sockets: this.#sockets,
      enter: this.#enter,
      accepted: (link) => {
        this.#addresses.refresh()
        return this.#connections.accept(port, link)
      },
      acceptFailed: (reason) =>
        log.write({
          level: 'warn',
          code: 'PEER_ACCEPT_FAILED',
          message: `Cannot accept a connection on the ${name} port: ${reason}. Check the limit on open files (ulimit -n).`,
        }),
      refusedTls: (address) =>
        log.write({
          level: 'warn',
          code: 'PEER_SPOKE_TLS',
          message: `Refused a TLS handshake from ${address} on the ${name} port, which is plaintext. Configure ssl.quorum.* on this server, and set portUnification=true or sslQuorum=true.`,
          fields: { address },
        }),
      addressUnavailable: ({ message }) =>
        log.write({ level: 'error', code: 'PEER_ADDRESS_UNAVAILABLE', message }),
      addressOpened: (where) =>
        log.write({
          level: 'info',
          code: 'PEER_ADDRESS_OPENED',
          message: `The ${name} port ${where} is now open.`,
        }),
    })
  }
}

function memberHostsOf({ committed, lastSeen }: MembershipStore): readonly string[] {
  return [...committed.memberById.values(), ...lastSeen.memberById.values()]
    .flatMap(({ quorumAddresses }) => quorumAddresses)
    .map(({ host }) => host)
}

function openMemberships({ config, machine, unlimitedLog }: EnsembleOptions): FileMembershipStore {
  try {
    const report = (line: LogLine): void => unlimitedLog.write(line)
    return FileMembershipStore.open(config.membershipFiles, report, machine.configurationDisk)
  } catch (error) {
    throw recoveryFailed(error)
  }
}

/** A membership store that reports each change of the active or the pending configuration. */
class ObservedMemberships implements MembershipStore {
  readonly #store: MembershipStore
  readonly #changed: () => void

  constructor(store: MembershipStore, changed: () => void) {
    this.#store = store
    this.#changed = changed
  }

  get committed(): Membership {
    return this.#store.committed
  }

  get lastSeen(): Membership {
    return this.#store.lastSeen
  }

  setCommitted(membership: Membership): void {
    this.#store.setCommitted(membership)
    this.#changed()
  }

  setLastSeen(membership: Membership): void {
    this.#store.setLastSeen(membership)
    this.#changed()
  }
}
