/** The simulated driver of a member of an ensemble: it adds the peer ports. */
import type { ProofGate } from '@quorate/cluster/peer-proof/proof-gate'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { rootHealthOf, toleranceOf } from '@quorate/consensus/quorum/health'
import type { StepQueue } from '@quorate/log/disk/steps'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type MemberState, ServerReplica } from '@quorate/replica/composition/server-replica'
import type { SessionsView } from '@quorate/replica/monitoring/inspection'
import { dataDirectory, type SimulatedDisk } from '../disk/simulated-disk.ts'
import type { Endpoint, Port } from '../network/endpoint.ts'
import { EndpointLink } from './endpoint-link.ts'
import { attach, PeerDial } from './peer-links.ts'
import type { DrivenReplica, LoadCause } from './simulated-driver.ts'
import type { SimulatedMemberships } from './simulated-memberships.ts'
import { type MemberListener, TermDriver, type TermDriverParts } from './term-driver.ts'
import type { PeerDriver } from '@quorate/replica/composition/server-driver'
import type { PeerPort } from '@quorate/consensus/engine/engine'

export type { LoadCause, MemberListener }

/** A member of an ensemble, as its driver uses it. */
export interface Member extends DrivenReplica {
  readonly state: MemberState
  readonly lastZxid: Zxid
  transferLeadership?(successorId?: number, isStopping?: boolean): boolean
  /** Undefined while it serves no clients. */
  sessionsView(): SessionsView | undefined
  learnerConnected(link: PeerLink): PeerLinkListener
  observerConnected(link: PeerLink): PeerLinkListener
  electionConnected(link: PeerLink): PeerLinkListener
  acceptChanges?(link: PeerLink): PeerLinkListener
}

export interface MemberDriverParts extends TermDriverParts {
  readonly memberships: SimulatedMemberships
  readonly createMember: (driver: SimulatedMemberDriver) => Member
}

export class SimulatedMemberDriver extends TermDriver implements PeerDriver {
  readonly dataDirectory: string = dataDirectory
  readonly logDirectory: string
  readonly disk: SimulatedDisk
  readonly memberships: SimulatedMemberships
  readonly membershipWrites: StepQueue
  readonly member: Member
  /** Reports the failure tolerance. A partitioned server replaces this hook, because its tolerance covers all groups. */
  afterTick: () => void = () => this.#reportTolerance()
  gate: ProofGate | undefined
  readonly #parts: MemberDriverParts
  readonly #enter = (event: () => void): void => event()
  readonly dial = (port: PeerPort, serverId: number, listener: DialListener): Dialling =>
    this.#dial(serverId, port === 'observer-master' ? 'observers' : port, listener)
  readonly dialChanges = (serverId: number, listener: DialListener): Dialling =>
    this.#dial(serverId, 'changes', listener)

  constructor(parts: MemberDriverParts) {
    super(parts)
    this.#parts = parts
    this.disk = parts.disk
    this.logDirectory = parts.disk.logDirectory
    this.memberships = parts.memberships
    this.membershipWrites = parts.memberships.writes
    this.member = parts.createMember(this)
  }

  /** Recovers; then the member looks for a leader. */
  start(recovered: () => void): void {
    this.run(this.member, recovered)
  }

  /** The ports are open from now on. */
  override listen(): void {
    super.listen()
    this.acceptPeers()
  }

  acceptPeers(): void {
    const { member } = this
    this.#listenOn('quorum', (link) => member.learnerConnected(link))
    this.#listenOn('observers', (link) => member.observerConnected(link))
    this.#listenOn('election', (link) => member.electionConnected(link))
    if (member.acceptChanges) this.#listenOn('changes', member.acceptChanges.bind(member))
  }

  #listenOn(port: Port, admit: (link: PeerLink) => PeerLinkListener): void {
    const accept = (endpoint: Endpoint): void => {
      const link = new EndpointLink(endpoint)
      attach(endpoint, this.gate?.accept(port, link, () => admit(link)) ?? admit(link), this.#enter)
    }
    this.#parts.network.listen(this.#parts.host.process, accept, port)
  }

  protected override ticked(): void {
    super.ticked()
    this.afterTick()
  }

  #reportTolerance(): void {
    const { member, memberships } = this
    if (!(member instanceof ServerReplica) || !member.isServing || member.state !== 'leading')
      return
    const { world, host, tickTimeMs } = this.#parts
    const status = member.engineStatus()!
    const leader = { serverId: status.leaderId!, status, memberships, tickTimeMs }
    const health = rootHealthOf({ ...leader, nowMs: this.monotonicMs })
    if (health === undefined) return
    const tolerance = toleranceOf(health)
    world.observe({ type: 'toleranceReported', server: host.name, epoch: status.epoch, tolerance })
  }

  #dial(serverId: number, port: Port, listener: DialListener): Dialling {
    const { host, network, nameOf } = this.#parts
    const parts = {
      host: host.process,
      network,
      target: nameOf(serverId),
      port,
      enter: this.#enter,
      clock: this,
    }
    let dial: PeerDial | undefined
    const connect = (each: DialListener): Dialling => (dial = new PeerDial(parts, each))
    const dialling = this.gate?.dial({ serverId, port }, listener, connect) ?? connect(listener)
    return { cancel: () => dialling.cancel(), unansweredMs: () => dial?.unansweredMs() ?? 0 }
  }
}
