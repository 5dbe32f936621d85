/** A machine whose process is a member of an ensemble. */
import type { ProofGate } from '@quorate/cluster/peer-proof/proof-gate'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Role } from '@quorate/consensus/engine/terms'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isNewServer } from '@quorate/log/damage/discard-marker'
import { type DurableMark, readDurableMark } from '@quorate/log/damage/durable-mark'
import { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { Tree } from '@quorate/tree/tree'
import {
  damageFiles,
  type DamageKind,
  isRepairing,
  logsOn,
  stateDirectory,
} from '../disk/file-damage.ts'
import { codeOf, separateLogDirectory } from '../disk/simulated-disk.ts'
import type { Host } from '../host.ts'
import { usPerMs } from '../world.ts'
import { asMember, memberOptions, replicaPartsOf } from './ensemble-member-factory.ts'
import type { EnsembleMemberOptions } from './ensemble-member-options.ts'
import type { EnsembleSettings } from './ensemble-settings.ts'
import type { KnownTxns } from './known-txns.ts'
import { HardStateWatcher } from './hard-state-watcher.ts'
import { Machine, type MachineParts } from './machine.ts'
import { drawTuning, scaled, tuned } from './server-tuning.ts'
import { sessionReporter } from './session-reporter.ts'
import {
  type LoadCause,
  type Member,
  type MemberListener,
  SimulatedMemberDriver,
} from './simulated-member-driver.ts'
import { type MembershipParser, SimulatedMemberships } from './simulated-memberships.ts'

const unrepairedUsMax = 1_000 * usPerMs

/** What the operator of an ensemble knows and decides. */
export interface EnsembleOperator {
  readonly consensus: ConsensusName
  readonly knownTxns: KnownTxns
  readonly tickTimeMs: number
  readonly parse: MembershipParser
  readonly settings: EnsembleSettings
  nameOf(serverId: number): string
  /** The membership written to the configuration of a server that has none. */
  initialMembership(server: EnsembleServer): string
  /** A disk is about to be lost. */
  diskLost(): void
  createMember(driver: SimulatedMemberDriver, options: EnsembleMemberOptions): Member
}

export class EnsembleServer extends Machine implements MemberListener {
  /** A server that joins has another ID for each of its identities. */
  serverId: number
  /** Whether its next process has no peers. */
  runsStandalone = false
  /** See `EngineOptions.isNewServer`. It is that of the root group, as the process found it. */
  isNewServer = false
  /** Whether the server keeps serving from memory while its disk is full. */
  protected readonly canRunDiskless: boolean = true
  readonly #operator: EnsembleOperator
  readonly #hardState: HardStateWatcher
  #driver: SimulatedMemberDriver | undefined
  #memberships: SimulatedMemberships | undefined
  #role: Role | undefined
  #epoch = 0
  #durableZxid: Zxid = 0
  /** The epoch in the `currentEpoch` file. */
  #epochOnDisk: number | undefined
  /** When the server's disk was lost or damaged. Cleared once the server has synchronised with a leader. */
  #dataLostAtUs: number | undefined
  /** Whether a file is damaged and has not been replaced. The server may not need that file. */
  #isDamaged = false
  /** Damage can turn the file into any epoch. The checkers see it again when the server trusts its files. */
  #isEpochDoubtful = false
  /** False after a kill, which may leave a rename that only the next recovery makes durable. */
  #areFilesDurable = true
  /** Whether the disk was full when the process ended. The server then serves without its disk until there is free space. */
  #isDiskless = false
  /** The logs on a volume that is missing at the next start. */
  #unmounted: (readonly [path: string, bytes: Uint8Array])[] = []
  #crashInSyncAfter = 0
  #crashedInSync: (() => void) | undefined
  #cutInSyncAfter = 0
  #cutInSync: (() => void) | undefined

  constructor(
    serverId: number,
    parts: MachineParts & { readonly operator: EnsembleOperator },
    name: string = parts.operator.nameOf(serverId),
  ) {
    super(name, parts)
    this.serverId = serverId
    this.#operator = parts.operator
    this.#hardState = new HardStateWatcher(this.host.name, this.disk, this.world, (id) =>
      this.nameOf(id),
    )
    this.disk.onDirectorySynced = (directory) => {
      if (directory.startsWith(separateLogDirectory)) return
      if (directory === stateDirectory) this.#reportEpochOnDisk()
      this.#hardState.directorySynced(directory, isRepairing(this.disk))
    }
  }

  /** The role in which the server serves, or undefined if it is looking for a leader or is down. */
  get role(): Role | undefined {
    return this.#role
  }

  /** Whether the server is leading, even if it has no followers yet. */
  get isLeading(): boolean {
    return this.#driver?.member.state === 'leading'
  }

  get isDiskless(): boolean {
    return this.#isDiskless
  }

  /** Undefined until it has loaded its data, and for a member that a test has substituted. */
  get replica(): ServerReplica | undefined {
    const member = this.#driver?.member
    return this.isServing && member instanceof ServerReplica ? member : undefined
  }

  get servesFromDisk(): boolean {
    return this.#role !== undefined && !this.#isDiskless && this.#dataLostAtUs === undefined
  }

  get epoch(): number {
    return this.#epoch
  }

  /** Whether it could vote after a restart. A Raft or Paxos server that started empty cannot until a leader has admitted it. */
  get mayVote(): boolean {
    return this.#operator.consensus === 'zab' || this.#hardState.state?.standing === 'member'
  }

  get mark(): DurableMark | undefined {
    return readDurableMark(this.disk, stateDirectory)
  }

  /** The zxid up to which the server's log is durable. */
  get durableZxid(): Zxid {
    return this.#durableZxid
  }

  /** The last zxid appended to the log, durable or not. */
  get loggedZxid(): Zxid {
    return Math.max(this.#durableZxid, this.#driver?.loggedZxid ?? 0)
  }

  get lastZxid(): Zxid {
    return this.#driver?.member.lastZxid ?? 0
  }

  get membership(): Membership | undefined {
    return this.#memberships?.committed
  }

  /** The active membership, followed by the last proposed one if that differs. */
  get memberships(): readonly Membership[] {
    const memberships = this.#memberships
    if (memberships === undefined) return []
    const { committed, lastSeen } = memberships
    return committed.text === lastSeen.text ? [committed] : [committed, lastSeen]
  }

  /** {@link memberships}, and the membership in its file, which is older until the write has completed. */
  get membershipsAfterCrash(): readonly Membership[] {
    return this.#memberships === undefined ? [] : [...this.memberships, this.#memberships.stored]
  }

  get dataLostAtUs(): number | undefined {
    return this.#dataLostAtUs
  }

  isInSyncWith(leader: EnsembleServer): boolean {
    return (
      this.#role !== undefined && this.epoch === leader.epoch && this.lastZxid === leader.lastZxid
    )
  }

  /** Starts a handover, as an operator would. Returns false if the server cannot do that now. */
  transferLeadership(successor?: EnsembleServer, isStopping?: boolean): boolean {
    const member = this.host.isPaused ? undefined : this.#driver?.member
    return member?.transferLeadership?.(successor?.serverId, isStopping) ?? false
  }

  /** An administrator has chosen this server, which is leading. */
  keepLeadership(): void {
    const { replica } = this
    if (replica === undefined) return
    replica.keepLeadership(this.#epoch)
    this.world.observe({ type: 'leaderChosen', server: this.host.name })
  }

  /** Schedules a power failure at the `count`-th disk operation of the next synchronisation with a leader, then calls `crashed`. */
  crashInSyncAfter(count: number, crashed: () => void): void {
    this.#crashInSyncAfter = count
    this.#crashedInSync = crashed
    this.#armSync()
  }

  /** Calls `cut` just before the `count`-th disk operation of the next synchronisation with a leader completes. */
  cutInSyncAfter(count: number, cut: () => void): void {
    this.#cutInSyncAfter = count
    this.#cutInSync = cut
    this.#armSync()
  }

  override disarm(): void {
    super.disarm()
    this.#crashInSyncAfter = 0
    this.#cutInSyncAfter = 0
    this.disk.interruptNothing('network.cut-in-sync')
  }

  override end(losesPower: boolean, losesDisk = false): void {
    if (this.isDown) return
    this.#role = undefined
    this.#driver = undefined
    this.#isDiskless = false
    this.#areFilesDurable = losesPower
    if (losesDisk) this.#hardState.forget()
    super.end(losesPower, losesDisk)
  }

  /** The machine breaks, and another one with an empty disk takes its place. */
  loseDisk(): void {
    this.world.faults.hit('disk.lost')
    this.host.note('loses its disk')
    this.#operator.diskLost()
    this.wipe()
    this.#dataLostAtUs = this.world.scheduler.nowUs
  }

  /** Ends the process and empties the disk. */
  wipe(): void {
    this.#endWithoutDisk()
    this.#clearDisk()
  }

  /** Copies the files, as a snapshot of the volume does. @returns a function that puts them back, once the process has ended */
  copyDisk(): () => void {
    const files = this.disk.paths.map((path) => [path, this.disk.contents(path)!.slice()] as const)
    return () => {
      this.#endWithoutDisk()
      this.#clearDisk()
      for (const [path, bytes] of files) this.disk.install(path, bytes)
    }
  }

  /** Discards the data on behalf of a running process that has not started its member yet. */
  protected emptyDisk(): void {
    this.#hardState.forget()
    this.#reportDiskLost()
    this.#clearDisk()
  }

  #reportDiskLost(): void {
    const server = this.host.name
    this.world.observe({ type: 'serverEnded', server, losesPower: true, losesDisk: true })
  }

  #clearDisk(): void {
    this.disk.wipe()
    this.storage.wipe()
    this.#unmounted = []
    this.#epochOnDisk = undefined
    this.#isDamaged = this.#isEpochDoubtful = false
    this.#durableZxid = 0
  }

  /** Stops or crashes the server, and then damages its files. */
  damage(kind: DamageKind): void {
    const member = this.#driver?.member
    const crashes = this.random.chance(kind === 'disk.bit-flip' ? 0.5 : 0.1)
    const ended = (): void => {
      this.end(this.random.chance(0.5))
      this.damageFiles(kind)
    }
    if (crashes || !this.isServing || !(member instanceof ServerReplica)) return ended()
    this.#dataLostAtUs = this.world.scheduler.nowUs
    this.host.after(0, 'input', 'is asked to stop', () => {
      this.#dataLostAtUs = this.world.scheduler.nowUs
      this.world.observe({ type: 'serverStopping', server: this.host.name })
      member.stop(() => this.host.after(0, 'input', 'has stopped', ended))
    })
  }

  /** The server must be down. */
  damageFiles(kind: DamageKind): void {
    const { mark, disk } = this
    const epoch = this.#hardState.writtenState?.epoch ?? this.#epochIn('acceptedEpoch')
    const isMarkCurrent =
      mark?.durable === this.#durableZxid &&
      mark.epoch === epoch &&
      mark.currentEpoch === (this.#epochIn('currentEpoch') ?? 0)
    const logs = logsOn(disk).map(({ path }) => [path, disk.contents(path)!] as const)
    const what = damageFiles(disk, { kind, isMarkCurrent }, this.random)
    if (what === undefined) return
    if (!logs.some(([path]) => disk.has(path))) this.#unmounted = logs
    this.world.faults.hit(kind)
    this.host.note('suffers % in %', kind, what)
    this.#damaged()
  }

  /** Cuts the power and flips a bit on the disk. */
  flipBit(): void {
    this.end(true)
    this.damageFiles('disk.bit-flip')
  }

  /** A power failure that damages the store and its newest checkpoints. */
  damageStore(checkpointCount: number): void {
    this.end(true)
    this.storage.store.damage(checkpointCount)
    this.#damaged()
  }

  #damaged(): void {
    const server = this.host.name
    this.#hardState.forget()
    this.#dataLostAtUs = this.world.scheduler.nowUs
    this.#isDamaged = this.#isEpochDoubtful = true
    this.world.observe({
      type: 'serverEnded',
      server,
      losesPower: true,
      losesDisk: true,
      isDamaged: true,
    })
  }

  /** Reports the server's local sessions to the checkers. */
  reportLocalSessions(): void {
    const view = this.#driver?.member.sessionsView()
    const sessions = [...(view?.localSessionIdsByExpiryMs?.values() ?? [])].flat()
    this.world.observe({ type: 'localSessions', server: this.host.name, sessions })
  }

  /** Reports the server's final state to the checkers. */
  settle(): void {
    const member = this.#driver?.member
    if (member === undefined) return
    this.world.observe({
      type: 'settled',
      server: this.host.name,
      isServing: this.#role !== undefined,
      view: this.storage.view(member.tree),
    })
  }

  override failed(error: Error): void {
    // A damaged server cannot run without its disk, and waits for free space.
    if (this.#isDamaged && this.#isDiskless && this.phase === 'recovering')
      return this.endForSpace()
    // Only a tree in memory can be served without the disk.
    const isFull = codeOf(error) === 'ENOSPC' && !this.#isDiskless && !this.storage.usesStore
    super.failed(error)
    this.#isDiskless = isFull && this.canRunDiskless
  }

  synced(zxid: Zxid): void {
    if (zxid > this.#durableZxid) this.#durableZxid = zxid
  }

  tailTruncated(zxid: Zxid): void {
    this.#durableZxid = zxid
  }

  loaded(tree: Tree, cause: LoadCause): void {
    if (cause !== 'held') this.#durableZxid = tree.lastZxid
    if (cause === 'recovered') this.#trustEpoch()
  }

  termStarted(role: Role, epoch: number): void {
    this.#role = role
    this.#epoch = epoch
    // A diskless server has not written to its disk, so the disk still counts as lost or damaged.
    if (!this.#isDiskless && !isRepairing(this.disk)) this.#dataLostAtUs = undefined
  }

  termEnded(): void {
    this.#role = undefined
  }

  reported(code: string): void {
    if (code === 'LOG_TAIL_CUT' && !this.#isDamaged) this.world.faults.hit('disk.torn-write')
    if (code === 'STORE_LOST' && this.storage.store.hasFailedRead) this.#storeWasUnreadable()
    if (code === 'DATA_REPAIRED' || code === 'STORE_REPAIRED') {
      this.#isDamaged = false
      if (this.#role !== undefined) this.#dataLostAtUs = undefined
      this.#trustEpoch()
    }
    if (code !== 'DATA_DAMAGED' && code !== 'STORE_LOST') return
    this.#dataLostAtUs ??= this.world.scheduler.nowUs
    if (this.#isDamaged)
      return this.world.observe({ type: 'ledgerDistrusted', server: this.host.name })
    const message = 'it distrusts files that no fault has damaged'
    this.world.observe({
      type: 'serverFailed',
      server: this.host.name,
      phase: 'recovering',
      code,
      message,
    })
  }

  /** The name of the machine that this server associates with an ID. */
  /** Read errors do not wait for the other servers to be intact. If no leader repairs the server, the operator restarts it, as the manual says. */
  #storeWasUnreadable(): void {
    this.#isDamaged = true
    this.host.after(unrepairedUsMax, 'input', 'is checked by the operator', () => {
      if (this.#isDamaged && !isRepairing(this.disk)) this.end(false)
    })
  }

  protected nameOf(serverId: number): string {
    return this.#operator.nameOf(serverId)
  }

  protected override boot(): void {
    this.startMember(this.#operator.initialMembership(this), () => {})
  }

  /** The machine whose process runs this replica. */
  protected get wholeServer(): EnsembleServer {
    return this
  }

  /** The host on which the next member runs its timers. */
  protected memberHost(): Host {
    return this.host
  }

  protected createMember(driver: SimulatedMemberDriver, options: EnsembleMemberOptions): Member {
    if (!this.runsStandalone) return this.#operator.createMember(driver, options)
    return asMember(new ServerReplica({ ...replicaPartsOf(driver, options), ensemble: undefined }))
  }

  /** Only the members of joined ensembles prove themselves on their links. */
  protected gateOf(_driver: SimulatedMemberDriver): ProofGate | undefined {
    return undefined
  }

  /** Called when the member has recovered. */
  protected serve(driver: SimulatedMemberDriver): void {
    driver.listen()
  }

  /** @param initialText the membership to use when the disk has none */
  protected startMember(
    initialText: string,
    listening: (driver: SimulatedMemberDriver) => void,
  ): void {
    const { world, network, host, disk } = this
    if (this.#areFilesDurable) this.#reportEpochOnDisk()
    this.isNewServer = isNewServer(disk, stateDirectory)
    const { knownTxns, tickTimeMs, parse, settings } = this.#operator
    const memberships = new SimulatedMemberships(disk, { initialText, parse }, (membership) => {
      if (membership.version > 0) world.faults.hit('membership.change')
      host.note('has the membership %', membership.text)
      world.observe({ type: 'membershipChanged', server: host.name, text: membership.text })
    })
    this.#memberships = memberships
    world.observe({
      type: 'membershipChanged',
      server: host.name,
      text: memberships.committed.text,
    })
    const driver = new SimulatedMemberDriver({
      world,
      network,
      host: this.memberHost(),
      disk,
      directory: this.directory,
      memberships,
      knownTxns,
      tickTimeMs,
      settings,
      viewTree: (tree) => this.storage.view(tree),
      nameOf: (serverId) => this.nameOf(serverId),
      listener: this,
      createMember: (port) => this.createMember(port, this.#memberOptions()),
    })
    driver.gate = this.gateOf(driver)
    this.#driver = this.driver = driver
    this.#armSync()
    driver.start(() => {
      this.recovered()
      this.#reportEpochOnDisk()
      this.serve(driver)
      listening(driver)
      this.#remountSoon()
    })
    if (!this.#isDiskless) return
    world.observe({ type: 'ledgerUnwritable', server: host.name })
    this.#waitForFreeSpace()
  }

  /** The operator restarts the server with its log volume, unless a leader has begun to repair it. */
  #remountSoon(): void {
    const logs = this.#unmounted.splice(0)
    if (logs.length === 0) return
    this.host.after(this.random.between(1, 60) * usPerMs, 'timer', 'is inspected', () => {
      if (this.directory.replica?.damage === undefined || isRepairing(this.disk)) return
      this.host.note('gets its log volume back')
      this.wholeServer.end(false)
      for (const [path, bytes] of logs) this.disk.install(path, bytes)
    })
  }

  /** Restarts the process on its disk once there is free space, as the real server does. */
  #waitForFreeSpace(): void {
    this.host.after(
      this.random.between(50, 400) * usPerMs,
      'timer',
      'checks for free disk space',
      () => {
        if (this.isServing && this.directory.makeRoom()) this.endForSpace()
        else this.#waitForFreeSpace()
      },
    )
  }

  #memberOptions(): EnsembleMemberOptions {
    const { world, host } = this
    const shared = memberOptions(this.serverId, this.#operator.settings, {
      random: () => this.random.next(),
      digestMismatched: (zxid) =>
        world.observe({ type: 'digestMismatched', server: host.name, zxid }),
    })
    const options = tuned(shared, drawTuning(world, host))
    const { consensus, settings } = this.#operator
    const observer = sessionReporter(world, host.name, settings.holdsConnections)
    const store = this.#isDiskless ? undefined : this.storage.configure()
    return {
      ...options,
      consensus,
      replica: {
        ...options.replica,
        snapCount: scaled(world, options.replica.snapCount),
        observer,
      },
      ledger: {
        ...options.ledger,
        ...this.directory.configure(options.replica.snapCount),
        store,
      },
      zab: {
        ...options.zab,
        isDiskless: this.#isDiskless,
        isNewServer: this.wholeServer.isNewServer,
      },
    }
  }

  #epochIn(name: string): number | undefined {
    const bytes = this.disk.contents(`${stateDirectory}/${name}`)
    return bytes && Number(utf8Decode(bytes))
  }

  #trustEpoch(): void {
    if (this.#isEpochDoubtful) this.#epochOnDisk = undefined
    this.#isEpochDoubtful = false
  }

  #reportEpochOnDisk(): void {
    const epoch = this.#isEpochDoubtful ? undefined : this.#epochIn('currentEpoch')
    if (epoch === undefined || epoch === this.#epochOnDisk) return
    this.#epochOnDisk = epoch
    this.world.observe({ type: 'epochOnDisk', server: this.host.name, epoch })
  }

  #armSync(): void {
    if (this.isDown) return
    const counts = (): boolean => {
      const state = this.#driver?.member.state
      return this.#role === undefined && (state === 'following' || state === 'observing')
    }
    if (this.#crashInSyncAfter > 0)
      this.arm('process.crash-in-sync', this.#crashInSyncAfter, counts, this.#crashedInSync)
    this.#crashInSyncAfter = 0
    const cut = { count: this.#cutInSyncAfter, counts, goesOn: true }
    if (cut.count > 0)
      this.disk.interruptAfter('network.cut-in-sync', cut, () => this.#cutInSync?.())
    this.#cutInSyncAfter = 0
  }

  #endWithoutDisk(): void {
    this.#hardState.forget()
    if (this.isDown) this.#reportDiskLost()
    else this.end(true, true)
  }
}
