/**
 * One server without I/O: a ledger, a consensus engine, and the service for its clients. A standalone server and a member of an ensemble
 * are the same replica with different engines. The driver's calls into it never overlap, except for `keepAlive`.
 *
 * 1. The engine is created after the ledger is loaded, and replaced only for a repair.
 * 2. After `stop` the replica takes no new input, and starts no new service.
 */
import type { Engine, EngineStatus, PeerPort } from '@quorate/consensus/engine/engine'
import { EngineError } from '@quorate/consensus/engine/engine-error'
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { refuseLink } from '@quorate/consensus/parts/peers/peer-limits'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ClientLink } from '../driver-port.ts'
import type { FileUpkeep } from '../persistence/damage/file-upkeep.ts'
import type { Damage } from '../persistence/damage/ledger-repair.ts'
import { DiskLedger } from '../persistence/disk-ledger.ts'
import type { StandaloneLedger } from '../persistence/member-ledger.ts'
import type { SaveState } from '../persistence/periodic-snapshots.ts'
import type { StoreStatus } from '../persistence/stored/store-options.ts'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import { EnsembleDeployment, type EnsembleParts } from '../member/ensemble-deployment.ts'
import { DiskTimer } from '../member/leader-zone/disk-timer.ts'
import { MemberReports } from '../member/leader-zone/member-reports.ts'
import { PreferredLeader } from '../member/leader-zone/preferred-leader.ts'
import { UnsavedMembers } from '../member/unsaved-members.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { Deployment } from './deployment.ts'
import type { DiskStorage } from './disk-storage.ts'
import { ReplicaInspection } from './replica-inspection.ts'
import type { ServerDriver } from './server-driver.ts'
import { StandaloneDeployment } from './standalone-deployment.ts'
import { TermHost } from './term-host.ts'

/** A standalone server is `leading`, or `read-only` while its disk is full. */
export type MemberState = 'looking' | 'leading' | 'following' | 'observing' | 'read-only'

export type ServerReplicaParts = {
  readonly options: ReplicaOptions
  readonly driver: ServerDriver
  /** Whether the disk is full. A standalone server then refuses writes, and a member observes from memory. Default false. */
  readonly isDiskless?: boolean
} & (
  | { readonly storage: DiskStorage; readonly ensemble: EnsembleParts | undefined }
  | { readonly storage: DiskStorage | StandaloneLedger; readonly ensemble?: undefined }
)

export class ServerReplica {
  readonly inspection: ReplicaInspection
  readonly unsaved: UnsavedMembers
  private readonly terms: TermHost
  readonly #deployment: Deployment
  readonly #reports: MemberReports | undefined
  readonly #preferred: PreferredLeader | undefined
  #engine: Engine | undefined
  #isStopped = false
  /** Set while {@link repair} replaces the engine. */
  #condemning: (Damage & { stopped?: () => void }) | undefined

  constructor(parts: ServerReplicaParts) {
    const { options, driver, isDiskless = false } = parts
    this.unsaved = new UnsavedMembers({
      serverId: options.serverId,
      tickTimeMs: options.tickTimeMs,
      clock: driver,
      memberships: parts.ensemble?.peers.memberships,
      isUnsaved: () => this.upkeep?.isUnsaved === true || this.upkeep?.isRootUnsaved === true,
      learners: () => this.#engine?.status().learners ?? [],
      linkMembers: () => this.terms.changePeers.linkMembers(),
    })
    this.terms = new TermHost({
      unsaved: this.unsaved,
      options,
      driver,
      deploy: (terms) =>
        parts.ensemble === undefined
          ? new StandaloneDeployment(terms, parts.storage, isDiskless)
          : new EnsembleDeployment(terms, parts.storage, parts.ensemble, isDiskless),
      peers: parts.ensemble?.peers,
      replica: this,
      isLooking: () => this.#engine?.state === 'looking',
      apacheMembers: () => this.#engine?.apacheMembers ?? 'none',
    })
    this.#deployment = this.terms.deployment
    this.inspection = new ReplicaInspection(this.terms)
    if (parts.ensemble === undefined) return
    const zone = parts.ensemble.leaderZone
    const diskTimer = new DiskTimer(parts.storage, driver)
    this.#reports = new MemberReports({ zone, terms: this.terms, diskTimer })
    if (zone === undefined) return
    this.#preferred = new PreferredLeader({
      zone,
      terms: this.terms,
      reports: this.#reports,
      memberships: parts.ensemble.peers.memberships,
      transfer: (id, { epoch }) =>
        this.engineStatus()?.epoch === epoch && this.transferLeadership(id),
    })
  }

  /** The server's role. It serves clients in that role only while {@link isServing}. */
  get state(): MemberState {
    const state = this.#engine?.state ?? 'looking'
    return state === 'looking' && this.terms.service !== undefined ? 'read-only' : state
  }

  /** See `Engine.isApache`. */
  isApacheMember(serverId: number): boolean {
    return this.#engine?.isApache(serverId) === true
  }

  /** Whether clients may connect. */
  get isServing(): boolean {
    return this.terms.service !== undefined && !this.#isStopped && !this.terms.isWithheld
  }

  /** Changes the options in place, for later logins. */
  replaceSuperDigest(superDigest: string | undefined): void {
    Object.assign(this.terms.options, { superDigest })
  }

  /** The last transaction that clients can see. */
  get lastZxid(): Zxid {
    return this.tree.lastZxid
  }

  get tree(): Tree {
    return this.terms.tree
  }

  /** Undefined if it is turned off. */
  get changeJournal(): ChangeJournal | undefined {
    return this.terms.changeJournal
  }

  /** Undefined if the ledger is in memory only. */
  get upkeep(): FileUpkeep | undefined {
    const { ledger } = this.#deployment
    return ledger instanceof DiskLedger ? ledger.upkeep : undefined
  }

  /** The transactions that the last load replayed from the log. A member whose disk is full does not count them. */
  get replayedCount(): number {
    return this.#deployment.ledger.replayed?.replayedCount ?? 0
  }

  /** Set while this member distrusts its data. It then neither votes nor serves, and waits for a leader to repair it. */
  get damage(): Damage | undefined {
    const damage = this.#condemning ?? this.#deployment.repair?.damage
    return damage && { reason: damage.reason }
  }

  /** How often damaged files have been set aside in this replica's directories. */
  get repairCount(): number {
    return this.#deployment.repair?.count ?? 0
  }

  /**
   * Makes this member leave its role, and replace its data with a leader's.
   * @returns false if the other voters are not a quorum, or this server is not running or cannot write to its disk
   */
  repair(reason: string): boolean {
    const deployment = this.#deployment
    const engine = this.#engine
    if (engine === undefined || this.#isStopped || deployment.canRepair !== true) return false
    if (this.damage !== undefined) return true
    this.#condemning = { reason }
    const restart = (): void => {
      const { stopped } = this.#condemning!
      this.#condemning = undefined
      if (stopped !== undefined) return deployment.close(stopped)
      this.#engine = deployment.createEngine()
      deployment.start(this.#engine)
    }
    // The caller may be in the middle of an event.
    this.terms.driver.after(0, () => engine.stop(() => deployment.condemn!(reason, restart)))
    return true
  }

  /** Undefined until the ledger is loaded. */
  engineStatus(): EngineStatus | undefined {
    const status = this.#engine?.status()
    const { isLogStalled } = this.inspection.progress
    return status && isLogStalled ? { ...status, isLogStalled } : status
  }

  /** See {@link Engine.offerMembership}. */
  offerMembership(membership: Membership): void {
    if (!this.#isStopped && this.#condemning === undefined)
      this.#engine?.offerMembership(membership)
  }

  /** Undefined unless the tree is kept in a store, and that store is open. */
  storeStatus(): StoreStatus | undefined {
    return this.#deployment.ledger.storeStatus()
  }

  /** See {@link Engine.transferLeadership}. */
  transferLeadership(successorId?: number, isStopping?: boolean): boolean {
    return this.#engine?.transferLeadership(successorId, isStopping) ?? false
  }

  /** Suspends `quorate.leaderZone` for an hour of this leader's term. */
  keepLeadership(epoch: number): void {
    this.#preferred?.keep(epoch)
  }

  /**
   * Checks whether a voter in `quorate.leaderZone` would serve this server or its learners badly as their leader. `done` may never be
   * called if this replica stops.
   */
  isHarmfulSuccessor(serverId: number, done: (isHarmful: boolean) => void): void {
    const status = this.engineStatus()
    if (this.#preferred === undefined || status === undefined) done(false)
    else this.#preferred.isHarmful(serverId, status, done)
  }

  /**
   * Makes a session expire at the next tick, whatever its client sends.
   * @returns false unless this server expires the session: the leader does for a global one, and its own server for a local one
   */
  endSession(id: SessionId): boolean {
    return this.terms.service?.authority.endSession(id) ?? false
  }

  /** See {@link Engine.keepAlive}. */
  keepAlive(): void {
    this.#engine?.keepAlive()
  }

  /** See {@link Engine.giveWay}. */
  giveWay(): void {
    this.#engine?.giveWay()
  }

  /**
   * Takes a snapshot of committed state. `ended` receives undefined if there is none: the tree of a member without a leader may hold
   * transactions that will be truncated.
   */
  requestSnapshot(ended: (zxid: Zxid | undefined) => void): void {
    const { snapshots } = this.#deployment
    if (snapshots === undefined || !this.#isCommitted) ended(undefined)
    else snapshots.request({ isCommitted: () => this.#isCommitted, ended })
  }

  /**
   * Like {@link requestSnapshot}, but nothing is written. The caller must close the image, because no other opens until then.
   */
  requestImage(ready: (image: SnapshotImage | undefined) => void): void {
    const { snapshots, ledger } = this.#deployment
    if (snapshots === undefined || !this.#isCommitted) return ready(undefined)
    ledger.openImage((image) => {
      if (this.#isCommitted) return ready(image)
      image.close()
      ready(undefined)
    })
  }

  get #isCommitted(): boolean {
    const { isStandalone } = this.#deployment
    return this.isServing && (isStandalone || this.terms.service?.authority.isReadOnly !== true)
  }

  get saveState(): SaveState {
    const { snapshots } = this.#deployment
    return ((this.terms.isInTerm || snapshots?.isCatchingUp) && snapshots?.state) || 'idle'
  }

  /** Takes the next snapshot or checkpoint now, unless one is in progress or there is no leader. */
  saveTree(): void {
    const { snapshots } = this.#deployment
    const mayStart = (this.isServing && this.terms.isInTerm) || snapshots?.isCatchingUp === true
    if (!mayStart || this.saveState !== 'idle') return
    snapshots?.advance()
    this.terms.requestTurnEnd()
  }

  /**
   * Loads the ledger and starts the engine. When `done` is called, a standalone server is serving and a member is looking for a
   * leader. On a failure the driver's `failed` is called instead.
   */
  start(done: () => void): void {
    const deployment = this.#deployment
    deployment.ledger.start(() => {
      if (this.#isStopped) return
      assertInvariant(this.#engine === undefined, 'a replica is started once')
      deployment.snapshots?.started()
      try {
        this.#engine = deployment.createEngine()
      } catch (error) {
        if (error instanceof EngineError) return this.terms.driver.failed(error)
        throw error
      }
      deployment.start(this.#engine)
      done()
    })
  }

  /** Disconnects the clients, stops the engine, and calls `done` when the log is durable and closed. */
  stop(done: () => void): void {
    const deployment = this.#deployment
    this.#isStopped = true
    this.terms.stopTimers()
    deployment.drain(() => {
      this.terms.stop()
      this.#reports?.stop()
      if (this.#condemning !== undefined) this.#condemning.stopped = done
      else if (this.#engine === undefined) deployment.close(done)
      else this.#engine.stop(() => deployment.close(done))
    })
  }

  /** After a failure: calls `done` once no log write is in flight, so that another instance can recover the log. */
  whenLogIdle(done: () => void): void {
    this.#deployment.ledger.whenLogIdle(done)
  }

  /** A server has connected to one of the peer ports. One that comes too early or too late is disconnected, and tries again. */
  accept(port: PeerPort, link: PeerLink): PeerLinkListener {
    if (this.#engine !== undefined && !this.#isStopped) return this.#engine.accept(port, link)
    return refuseLink(link)
  }

  /** A server has opened a link with `PeerDriver.dialChanges`. */
  acceptChanges(link: PeerLink): PeerLinkListener {
    if (this.#engine === undefined || this.#isStopped) return refuseLink(link)
    const answerers = [this.unsaved.answerer, ...(this.#reports?.answerers ?? [])]
    return this.terms.changePeers.accept(link, answerers)
  }

  /** @returns undefined while no clients are served; the driver then closes the connection */
  clientConnected(link: ClientLink): ClientConnection | undefined {
    if (this.#isStopped || this.terms.isWithheld) return undefined
    this.terms.entered()
    return this.terms.service?.connected(link)
  }

  /** The client sent `bytes[start, end)`, which the caller may reuse afterwards. */
  serveInput(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    if (this.#isStopped) return
    this.terms.entered()
    if (!connection.isClosed)
      this.terms.connectedService?.timestampInput(connection, bytes, start, end)
  }

  /** The client has read everything that was queued for it. This resumes its input. */
  drained(connection: ClientConnection): void {
    if (this.#isStopped) return
    this.terms.entered()
    if (!connection.isClosed) this.terms.connectedService?.drained(connection)
  }

  disconnected(connection: ClientConnection): void {
    this.terms.entered()
    const service = this.terms.connectedService
    if (service?.has(connection) === true) service.disconnected(connection)
  }

  /** The driver calls this at the end of an event-loop iteration, once for each `ServerDriver.requestTurnEnd`. */
  turnEnded(): void {
    this.terms.turnEnding()
    if (this.#engine !== undefined) this.#deployment.turnEnded(this.#engine)
    this.#maintainStore()
    this.terms.shareBacklog(false)
    this.terms.options.group?.turnEnded()
  }

  /** Asks the driver for a call of {@link turnEnded}, unless one is pending. */
  requestTurnEnd(): void {
    this.terms.requestTurnEnd()
  }

  /** Expires sessions, and deletes empty containers and expired TTL nodes. Call it every half tick. */
  ticked(): void {
    if (this.#isStopped || this.#engine === undefined || this.#condemning !== undefined) return
    this.terms.entered()
    this.terms.service?.ticked()
    this.#deployment.ticked?.(this.#engine)
    this.#deployment.ledger.ticked()
    this.terms.changePeers.ticked()
    this.unsaved.review()
    this.terms.digests?.releaseSnapshots()
    this.terms.largeNodes.ticked()
    this.#preferred?.ticked(this.#engine.status())
    this.inspection.sampleProgress(this.#engine.status())
    this.#maintainStore()
    this.terms.shareBacklog(true)
  }

  #maintainStore(): void {
    this.#deployment.ledger.maintainStore(this.terms.isInTerm)
  }
}
