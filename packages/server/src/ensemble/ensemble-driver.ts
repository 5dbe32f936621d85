/**
 * Hosts the member of an ensemble: carries out what it asks for, and brings it what happens.
 *
 * 1. The member is entered by one call at a time, and after its end by none.
 * 2. What a timer starts comes behind the input that is there: a pause of the process is not the death of its peers.
 * 3. A disk that fails is the end: nothing is acknowledged after it, and the server stops.
 * 4. While the member is in one call time stands still for it: it asks for it with every packet.
 */
import type { NetConnectOpts, Socket } from 'node:net'
import type {
  Appointment,
  Dialling,
  DialListener,
  HostPort,
  LogCode,
  Member,
  MembershipStore,
  PeerLink,
  PeerLinkListener,
  Role,
} from '@quorate/consensus'
import type { Disk, StepQueue } from '@quorate/log'
import type {
  ClientConnection,
  HistoryObserver,
  MemberDriver,
  ReplicaReport,
  TermObserver,
  EnsembleMember,
} from '@quorate/replica'
import type { SnapshotImage } from '@quorate/tree'
import type { ClientPortHandler } from '../network/client-port/client-port.ts'
import type { SocketLink } from '../network/client-port/socket-link.ts'
import type { Machine } from '../machine.ts'
import { monotonicMs } from '../event-loop/monotonic-ms.ts'
import { PeerDial } from '../network/peer-ports/peer-dial.ts'
import type { Enter } from '../network/peer-ports/peer-socket-link.ts'
import type { PeerSockets } from '../network/peer-ports/peer-sockets.ts'
import type { LogSink } from '../logging/server-log.ts'
import { atTurnEnd } from '../event-loop/turn-end.ts'
import { EarlyLearners } from './early-learners.ts'
import { atPort } from './own-ports.ts'
import { MemberMeters } from './member-meters.ts'
import { MemberTimers } from './member-timers.ts'

export interface EnsembleDriverOptions {
  readonly disk: Disk
  readonly dataDirectory: string
  readonly logDirectory: string
  readonly memberships: MembershipStore
  readonly membershipWrites: StepQueue
  readonly sockets: PeerSockets
  /** Dials other servers. */
  readonly machine: Pick<Machine, 'connect'>
  /** Where voters serve observers; 0: nowhere. */
  readonly observerMasterPort: number
  /** How long a connection to another server may take to be made, ms. */
  readonly connectTimeoutMs: number
  /** Whether clients may stay with this server while it leads. */
  readonly leaderServes: boolean
  readonly log: LogSink<LogCode>
  readonly historyObserver: HistoryObserver | undefined
  readonly writeSnapshot: (image: SnapshotImage, ended: () => void) => void
  readonly abortSnapshot: () => void
  readonly answerWord: ClientPortHandler<ClientConnection>['answer']
  /** Told when the member serves clients in a role. */
  readonly termStarted: (role: Role, epoch: number, leaderId: number) => void
  /** A connection to another server could not be made. */
  readonly dialFailed: (serverId: number, reason: string) => void
  readonly createMember: (driver: MemberDriver<LogCode>) => EnsembleMember
  /** The member can't go on. Told once. */
  readonly failed: (error: Error) => void
}

export class EnsembleDriver
  implements MemberDriver, TermObserver, ClientPortHandler<ClientConnection>
{
  readonly member: EnsembleMember
  readonly termObserver: TermObserver = this
  readonly meters: MemberMeters = new MemberMeters(monotonicMs)
  /** How peers' connections reach the member. */
  readonly enter: Enter = (event) => this.#enter(event)
  readonly #options: EnsembleDriverOptions
  readonly #early = new EarlyLearners()
  readonly #timers = new MemberTimers()
  #termStartedAtMs = 0
  #isRecovered = false
  #isOver = false
  /** The member's count of applied transactions when it began to lead; undefined while it does not lead. */
  #commitCountAtLead: number | undefined
  #earlierLeaderCommitCount = 0
  /** Who waits for the member's end. */
  #ended: () => void = () => {}
  /** Of the call that the member is in; undefined while it has not asked. */
  #nowMs: number | undefined
  #nowWallMs: number | undefined
  #isEntered = false

  constructor(options: EnsembleDriverOptions) {
    this.#options = options
    this.member = options.createMember(this)
  }

  /** When the last term began, on the monotonic clock. */
  get termStartedAtMs(): number {
    return this.#termStartedAtMs
  }

  get isServing(): boolean {
    return !this.#isOver && this.member.isServing
  }

  get admitsClients(): boolean {
    if (this.#isOver) return false
    return this.#options.leaderServes || this.member.state !== 'leading'
  }

  /** Transactions that this member committed as a leader, in all its terms. */
  get leaderCommitCount(): number {
    const count = this.#commitCount
    return this.#earlierLeaderCommitCount + count - (this.#commitCountAtLead ?? count)
  }

  get #commitCount(): number {
    return this.member.counters()['commit_count'] ?? 0
  }

  /** Recovers and begins the first election. If the disk fails, `failed` is called instead of `done`. */
  start(done: () => void): void {
    this.member.start(() => {
      this.#isRecovered = true
      this.meters.observe(this.member.state)
      done()
    })
  }

  /** Leaves the ensemble; resolves when what was logged is durable, or when the disk has failed at that. */
  async stop(): Promise<void> {
    if (this.#isOver) return
    await new Promise<void>((resolve) => {
      this.#ended = resolve
      this.member.stop(() => this.#end())
    })
  }

  // What the member asks for.

  get monotonicMs(): number {
    return this.#isEntered ? (this.#nowMs ??= monotonicMs()) : monotonicMs()
  }

  get wallMs(): number {
    return this.#isEntered ? (this.#nowWallMs ??= Date.now()) : Date.now()
  }

  get disk(): Disk {
    return this.#options.disk
  }

  get dataDirectory(): string {
    return this.#options.dataDirectory
  }

  get logDirectory(): string {
    return this.#options.logDirectory
  }

  get memberships(): MembershipStore {
    return this.#options.memberships
  }

  get membershipWrites(): StepQueue {
    return this.#options.membershipWrites
  }

  get historyObserver(): HistoryObserver | undefined {
    return this.#options.historyObserver
  }

  after(delayMs: number, run: () => void): Appointment {
    return this.#timers.after(delayMs, () => this.#enter(run))
  }

  dialQuorum(
    serverId: number,
    listener: DialListener,
    addresses: readonly HostPort[] = [],
  ): Dialling {
    const known = addresses.length > 0 ? addresses : this.#peer(serverId)?.quorumAddresses
    return this.#dial(serverId, known ?? [], listener)
  }

  dialObserverMaster(serverId: number, listener: DialListener): Dialling {
    const { observerMasterPort } = this.#options
    const addresses = this.#peer(serverId)?.quorumAddresses ?? []
    return this.#dial(serverId, atPort(addresses, observerMasterPort), listener)
  }

  dialElection(serverId: number, listener: DialListener, addresses: readonly HostPort[]): Dialling {
    const known = addresses.length > 0 ? addresses : this.#electionAddresses(serverId)
    return this.#dial(serverId, known, listener)
  }

  requestTurnEnd(): void {
    atTurnEnd(() => this.#enter(() => this.member.turnEnded()))
  }

  writeSnapshot(image: SnapshotImage, ended: () => void): void {
    this.#options.writeSnapshot(image, () => this.#enter(ended))
  }

  abortSnapshot(): void {
    this.#options.abortSnapshot()
  }

  report(report: ReplicaReport<LogCode>): void
  report(level: 'info' | 'warn', code: LogCode, message: string): void
  report(report: ReplicaReport<LogCode> | 'info' | 'warn', code?: LogCode, message = ''): void {
    if (typeof report === 'object' && report.code === 'LEARNER_SYNC')
      this.meters.learnerSynchronised(report.fields?.['kind'])
    this.#options.log.write(
      typeof report === 'object' ? report : { level: report, code: code!, message },
    )
  }

  failed(error: Error): void {
    if (this.#isOver) return
    this.#end()
    this.#options.failed(error)
  }

  #end(): void {
    this.#isOver = true
    this.#timers.cancelAll()
    this.#ended()
  }

  // What it tells.

  termStarted(role: Role, epoch: number, leaderId: number): void {
    this.#termStartedAtMs = monotonicMs()
    this.meters.termStarted(this.member.state)
    if (this.member.state === 'leading') this.#commitCountAtLead = this.#commitCount
    this.#options.termStarted(role, epoch, leaderId)
  }

  termEnded(): void {
    this.meters.termEnded()
    this.#earlierLeaderCommitCount = this.leaderCommitCount
    this.#commitCountAtLead = undefined
  }

  // What happens.

  /** A server has connected to the quorum port. */
  learnerConnected(link: PeerLink): PeerLinkListener {
    const isUndecided = this.member.state === 'looking' || this.member.state === 'read-only'
    const isEarly = isUndecided && this.member.consensus === 'zab'
    return isEarly ? this.#early.keep(link) : this.member.learnerConnected(link)
  }

  ticked(): void {
    this.#enter(() => this.member.ticked())
  }

  connected(link: SocketLink<ClientConnection>): ClientConnection | undefined {
    return this.admitsClients ? this.member.clientConnected(link) : undefined
  }

  received(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    if (this.#isOver) return
    this.#begin()
    this.member.received(connection, bytes, start, end)
    this.#isEntered = false
  }

  drained(connection: ClientConnection): void {
    if (!this.#isOver) this.member.drained(connection)
  }

  disconnected(connection: ClientConnection): void {
    if (!this.#isOver) this.member.disconnected(connection)
  }

  hasSession(connection: ClientConnection): boolean {
    return connection.sessionId !== 0n
  }

  answer(...request: Parameters<ClientPortHandler<ClientConnection>['answer']>): string {
    return this.#options.answerWord(...request)
  }

  #enter(event: () => void): void {
    if (this.#isOver) return
    this.#begin()
    event()
    this.#isEntered = false
    if (this.#isRecovered) this.meters.observe(this.member.state)
    if (!this.#early.isEmpty) this.#settleEarlyLearners()
  }

  #begin(): void {
    this.#isEntered = true
    this.#nowMs = undefined
    this.#nowWallMs = undefined
  }

  #settleEarlyLearners(): void {
    const { state } = this.member
    if (state === 'leading') this.#early.admit((link) => this.member.learnerConnected(link))
    else if (state === 'following' || state === 'observing') this.#early.dismiss()
  }

  #dial(serverId: number, addresses: readonly HostPort[], listener: DialListener): Dialling {
    const { sockets, machine, connectTimeoutMs: timeoutMs } = this.#options
    const connect = (options: NetConnectOpts): Socket => machine.connect(serverId, options)
    const observed: DialListener = {
      opened: (link) => listener.opened(link),
      failed: (reason) => {
        this.#options.dialFailed(serverId, reason)
        listener.failed(reason)
      },
    }
    return new PeerDial({ addresses, connect, timeoutMs, sockets, enter: this.enter }, observed)
  }

  /** In both memberships: the other one may be in force everywhere else, and nobody there looks for a server that has not heard of it. */
  #electionAddresses(serverId: number): readonly HostPort[] {
    const { committed, lastSeen } = this.#options.memberships
    const addresses = [committed, lastSeen].flatMap(
      ({ memberById }) => memberById.get(serverId)?.electionAddresses ?? [],
    )
    return [...new Map(addresses.map((each) => [`${each.host}:${each.port}`, each])).values()]
  }

  /** As the membership in force has it, or the one that is about to be. */
  #peer(serverId: number): Member | undefined {
    const { committed, lastSeen } = this.#options.memberships
    return committed.memberById.get(serverId) ?? lastSeen.memberById.get(serverId)
  }
}
