/** Zab as an {@link Engine}: the protocol together with the connections of its election. */
import type {
  ApachePresence,
  Engine,
  EngineState,
  EngineStatus,
  PeerPort,
} from '../engine/engine.ts'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import type { PeerLink, PeerLinkListener } from '../engine/peer-link.ts'
import { engineMismatch, refusingOtherEngines } from '../parts/peers/engine-greeting.ts'
import { isMember, refuseLink } from '../parts/peers/peer-limits.ts'
import type { Membership } from '../quorum/membership.ts'
import { ReachLimit } from '../parts/liveness/reach-watch.ts'
import { ReportLimiter } from '../parts/report-limiter.ts'
import { ElectionConnections } from './election/election-connections.ts'
import { surveyLog } from '../parts/catch-up/log-or-snapshot.ts'
import { ZabEngine } from './zab-engine.ts'
import type { ZabLedger, ZabPorts } from './zab-ports.ts'

/** The address that a server outside the membership advertises. No peer connects back to it. */
const unknownAddress = { host: '0.0.0.0', port: 0 }

export class ZabMember implements Engine {
  readonly name = 'zab'
  readonly #ports: EnginePorts
  readonly #elections: ElectionConnections
  readonly #zab: ZabEngine
  readonly #lastContactMsByServerId = new Map<number, number>()
  readonly #reports: ReportLimiter
  #isStopped = false

  constructor(options: EngineOptions, ports: EnginePorts) {
    this.#ports = ports
    this.#reports = new ReportLimiter(ports)
    const reachLimit = new ReachLimit(options)
    const dial = reachLimit.timing(ports)
    this.#elections = this.#electionConnections(options, dial)
    const zabPorts: ZabPorts = {
      clock: ports.clock,
      ledger: ledgerOf(ports),
      memberships: ports.memberships,
      election: this.#elections,
      host: ports.host,
      dial: (serverId, listener) => dial('quorum', serverId, listener, []),
      dialMaster: (serverId, listener) => ports.dial('observer-master', serverId, listener, []),
      report: (report) => ports.report(report),
      isWellFormed: ports.isWellFormed,
    }
    this.#zab = new ZabEngine(options, zabPorts, reachLimit)
  }

  get state(): EngineState {
    return this.#zab.state
  }

  get apacheMembers(): ApachePresence {
    return this.#zab.apacheMembers.presence
  }

  isApache(serverId: number): boolean {
    return this.#zab.apacheMembers.has(serverId)
  }

  get isSettling(): boolean {
    return this.#zab.isSettling
  }

  start(): void {
    this.#zab.start()
  }

  stop(done: () => void): void {
    this.#isStopped = true
    this.#zab.stop(() => {
      this.#elections.restart()
      done()
    })
  }

  accept(port: PeerPort, link: PeerLink): PeerLinkListener {
    if (this.#isStopped) return refuseLink(link)
    if (port === 'election')
      return refusingOtherEngines('zab', link, this.#elections.accept(link), (peer) =>
        this.#reports.report(engineMismatch('zab', peer)),
      )
    return port === 'quorum' ? this.#zab.accept(link) : this.#zab.acceptObserver(link)
  }

  turnEnded(): void {
    this.#zab.turnEnded()
  }

  keepAlive(): void {
    this.#zab.keepAlive()
  }

  status(): EngineStatus {
    const zab = this.#zab
    return {
      name: this.name,
      state: zab.state,
      epoch: this.#ports.hardState.currentEpoch,
      leaderId: zab.leaderId,
      clusterId: undefined,
      learners: zab.learnerStatuses(),
      lastContactMsByServerId: this.#lastContactMsByServerId,
      pendingSyncCount: zab.pendingSyncCount,
      observerMasterId: zab.observerMasterId,
      conflict: zab.conflict,
    }
  }

  transferLeadership(successorId?: number, isStopping?: boolean): boolean {
    return this.#zab.transferLeadership(successorId, isStopping)
  }

  giveWay(): void {
    this.#zab.giveWay()
  }

  applyLog(): void {
    this.#zab.applyLog()
  }

  offerMembership(membership: Membership): void {
    this.#zab.offerMembership(membership)
  }

  #electionConnections(options: EngineOptions, dial: EnginePorts['dial']): ElectionConnections {
    const ports = this.#ports
    const { memberships, clock } = ports
    const { serverId } = options
    return new ElectionConnections({
      serverId,
      electionAddresses: () =>
        memberships.committed.memberById.get(serverId)?.electionAddresses ?? [unknownAddress],
      saysAllAddresses: options.saysAllAddresses,
      dial: (id, listener, addresses) => dial('election', id, listener, addresses),
      memberships,
      clock,
      handshakeTimeoutMs: options.electionHandshakeTimeoutMs,
      received: (from, notification) => {
        if (isMember(memberships, from)) this.#lastContactMsByServerId.set(from, clock.nowMs)
        this.#zab.notificationReceived(from, notification)
      },
      unreachable: (id) => this.#zab.voterUnreachable(id),
      lost: (id) => this.#zab.voterDisconnected(id),
      report: (report) => this.#reports.report(report),
    })
  }
}

export function ledgerOf({ log, snapshots, hardState }: EnginePorts): ZabLedger {
  const ledger: ZabLedger = {
    get lastZxid() {
      return log.lastZxid
    },
    get recent() {
      return log.recent
    },
    get membershipText() {
      return log.membershipText
    },
    get currentEpoch() {
      return hardState.currentEpoch
    },
    get acceptedEpoch() {
      return hardState.acceptedEpoch
    },
    get needsSnapshot() {
      return log.needsSnapshot
    },
    get lineage() {
      return log.lineage
    },
    learnLineage: (lineage) => log.learnLineage(lineage),
    get peersWithData() {
      return hardState.peersWithData
    },
    setPeersWithData: (serverIds) => hardState.setPeersWithData(serverIds),
    append: (proposal) => log.append(proposal),
    sync: (done) => log.sync(done),
    apply: (proposal, isCommitted) => log.apply(proposal, isCommitted),
    truncate: (zxid, done, progressed) => log.truncate(zxid, done, progressed),
    readAfter: (after) => log.readAfter(after),
    sizesAfter: (after) => log.sizesAfter(after),
    surveyAfter: (after, ready) => surveyLog(log, after, ready),
    receiveState: (zxid) => snapshots.receiveState(zxid),
    openImage: (ready) => snapshots.openImage(ready),
    get acceptsStoreFiles() {
      return snapshots.acceptsStoreFiles
    },
    openFileImage: (ready) => snapshots.openFileImage(ready),
    writeEpoch: (name, epoch, done) => hardState.writeEpoch(name, epoch, done),
  }
  // V8 keeps a literal with getters in a slow hash table, unless it is a prototype.
  return Object.create(ledger) as ZabLedger
}
