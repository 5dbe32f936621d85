/**
 * The ledger of a replica on a Disk: its log, its engine's hard state, and the tree that results from the log.
 *
 * 1. Every later load includes all fsynced transactions, unless a leader has had them truncated or replaced.
 * 2. The disk holds exactly one ledger at any moment. A crash during a truncation leaves a longer prefix of the old ledger. A crash
 *    during a snapshot installation leaves the old or the new ledger, never a mixture and never one with a gap.
 * 3. Truncations, installations and loads run one at a time, with no fsync in flight and the log closed. Later appends go to a new
 *    file (ZOOKEEPER-1154, 1489).
 * 4. After a disk failure, `failed` is called once, and nothing else is called or written (ZOOKEEPER-3701).
 * 5. A membership that this server accepts is on disk before any later transaction or epoch is (ADR 18).
 * 6. A ledger that may have lost what it acknowledged is empty and `needsSnapshot`, or fails (ADR 64).
 */
import type {
  OlderLog,
  ProposalReader,
  StateImage,
  StateReceiver,
} from '@quorate/consensus/engine/engine-ports'
import type { HardState } from '@quorate/consensus/engine/hard-state'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { snapshotName, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Done } from '@quorate/log/disk/disk'
import { asError, LogError } from '@quorate/log/log-error'
import type { Recovery } from '@quorate/log/recovery/recovery'
import { storeFailed } from '@quorate/log/recovery/stored/open-store'
import { LogPlaces } from '@quorate/log/txn-log/log-places'
import { whenDiskIdle } from '@quorate/log/disk/background'
import { truncateLogTail } from '@quorate/log/txn-log/truncate-log'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Lineage } from '@quorate/protocol/peer/lineage'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { Tree } from '@quorate/tree/tree'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import type { SaveState, SnapshotSource } from './periodic-snapshots.ts'
import type { Replayed } from './snapshot-schedule.ts'
import { FileUpkeep } from './damage/file-upkeep.ts'
import { LedgerGuard } from './damage/ledger-guard.ts'
import { surveyLedgerLog } from './fetched-log-reader.ts'
import { LedgerInstaller } from './ledger-installer.ts'
import { type GatedImage, LedgerImageGate } from './ledger-image-gate.ts'
import { LedgerLog } from './ledger-log.ts'
import {
  type LedgerLogOptions,
  ledgerSizes,
  indexLedgerLog,
  openLedgerLog,
} from './ledger-log-reader.ts'
import type { MemberLedger } from './member-ledger.ts'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'
import { MemoryTreeManager } from './memory-tree-manager.ts'
import type { StoreStatus } from './stored/store-options.ts'
import { StoredTreeManager } from './stored/stored-tree-manager.ts'
import { type LedgerLoad, isTruncationImpossible, type TreeManager } from './tree-manager.ts'

export class DiskLedger implements MemberLedger, SnapshotSource {
  readonly changeJournal: ChangeJournal | undefined
  readonly upkeep: FileUpkeep
  isCatchingUp = false
  readonly #options: DiskLedgerOptions
  /** The directories include the version-2 folder. */
  readonly #directories: LedgerLogOptions
  readonly #guard: LedgerGuard
  readonly #installer: LedgerInstaller
  readonly #log: LedgerLog
  readonly #manager: TreeManager
  readonly #images = new LedgerImageGate(() => this.#options.imageOpening())
  /** An empty placeholder that is used during a load, because memory may not suffice for two full trees. */
  readonly #noTree: Tree
  #tree: Tree
  #recent: readonly Proposal[] = []
  #replayed: Replayed = { replayedCount: 0, replayedBytes: 0 }
  #recovery: Recovery | undefined
  #hasFailed = false
  #isStateLost = false

  constructor(options: DiskLedgerOptions) {
    const { disk, dataDirectory, logDirectory } = options
    this.#options = options
    this.upkeep = new FileUpkeep(options, this, (error) => this.#fail(error))
    this.changeJournal = options.changeJournal
    // Shared by all log readers: after a failover, a leader reads the log for all learners at once.
    const places = options.logOptions?.places ?? new LogPlaces()
    const folders = {
      dataDirectory: versionDirectory(dataDirectory),
      logDirectory: versionDirectory(logDirectory),
    }
    this.#guard = new LedgerGuard(options, folders, this.upkeep, (next) => this.#unlessFailed(next))
    const expectedZxids = this.#guard.mark.epochEnds
    this.#directories = { disk, ...folders, places, expectedZxids }
    this.#manager = this.#newManager()
    this.#installer = this.#newInstaller()
    this.#noTree = new Tree(options.treeOptions)
    this.#noTree.createSystemNodes()
    this.#tree = this.#noTree
    this.#log = new LedgerLog(options, places, {
      synced: (acknowledge) => {
        const { flusher } = this.#manager
        this.#guard.mark.synced(this.#log.durableZxid)
        if (flusher === undefined) acknowledge()
        else flusher.logSynced(this.#guarded(acknowledge))
      },
      rollFailed: (error) => this.upkeep.creationFailed(error),
      failed: (error) => this.#fail(error),
    })
    this.upkeep.log = this.#log
  }

  /** A new tree after each load: after `start`, the truncation of applied transactions and the installation of a snapshot. */
  get tree(): Tree {
    return this.#tree
  }

  get lastZxid(): Zxid {
    return this.#log.lastZxid
  }

  /** The log is durable up to this transaction. */
  get durableZxid(): Zxid {
    return this.#log.durableZxid
  }

  get currentEpoch(): number {
    return this.#guard.files.epochs.currentEpoch
  }

  get acceptedEpoch(): number {
    return this.#guard.files.epochs.acceptedEpoch
  }

  get hardState(): HardState | undefined {
    return this.#guard.files.hardState.state
  }

  get recent(): readonly Proposal[] {
    return this.#recent
  }

  get membershipText(): string | undefined {
    const text = this.tree.membership()
    if (text === null || text.length === 0) return undefined
    return utf8Decode(text, 0, text.length)
  }

  /** What the last load had to replay. */
  get replayed(): Replayed {
    return this.#replayed
  }

  /** The result of the last load from the snapshots and the log; undefined before the first. */
  get recovery(): Recovery | undefined {
    return this.#recovery
  }

  /** The files are damaged, and the tree is empty. Nothing may be appended until a snapshot has been installed. */
  get isStateLost(): boolean {
    return this.#isStateLost
  }

  get needsSnapshot(): boolean {
    return this.#guard.repair.damage !== undefined
  }

  get repair(): Pick<LedgerGuard['repair'], 'damage' | 'count'> {
    return this.#guard.repair
  }

  get hasLostPromises(): boolean {
    return this.#guard.files.isLost
  }

  get peersWithData(): readonly number[] {
    return this.#guard.mark.peers
  }

  get lineage(): Lineage {
    return this.#guard.lineage.lineage(this.lastZxid, this.#guard.mark.committed)
  }

  learnLineage(lineage: Lineage): void {
    this.#guard.lineage.learn(lineage, this.lastZxid)
  }

  storeStatus(): StoreStatus | undefined {
    return this.#manager.status()
  }

  maintainStore(isCommitted: boolean): void {
    if (isCommitted) this.#guard.mark.commitSeen(this.#tree.lastZxid)
    if (isCommitted) this.isCatchingUp = false
    const isSaving = this.isCatchingUp && this.checkpointState === 'saving'
    this.#manager.flusher?.maintain(isCommitted || isSaving)
  }

  ticked(): void {
    // The engine has its own copy, and this one is useless once the log has grown.
    if ((this.#recent.at(-1)?.zxid ?? Infinity) < this.lastZxid) this.#recent = []
    this.#manager.flusher?.ticked()
    this.changeJournal?.ticked()
  }

  get checkpointState(): SaveState | undefined {
    return this.#manager.flusher?.checkpointState
  }

  requestCheckpoint(): boolean {
    this.#manager.flusher?.requestCheckpoint()
    return !this.#manager.isTreeKept
  }

  /** The first recovery. */
  start(done: () => void): void {
    const { logDirectory: directory, places } = this.#directories
    this.changeJournal?.start({ directory, places: places!, writer: this })
    const loaded = (): void => this.#guard.dropIfUnused(this, done)
    this.#exclusively((finish) => this.#recover(() => finish(loaded)))
  }

  append(proposal: Proposal): void {
    assertInvariant(!this.#isStateLost, 'nothing is appended to a damaged log')
    if (proposal.zxid !== this.#log.lastZxid + 1) this.#guard.mark.epochEnded(this.#log.lastZxid)
    this.#guard.lineage.appended(proposal, this.#log.lastZxid)
    this.#log.append(proposal)
    this.#manager.flusher?.appended()
  }

  sync(done: () => void): void {
    this.#log.sync(done)
  }

  apply(proposal: Proposal, isCommitted = false): void {
    const { zxid, bytes } = proposal
    assertInvariant(
      zxid <= this.#log.lastZxid,
      'only logged transactions are applied',
      zxid,
      this.#log.lastZxid,
    )
    if (isSimulated()) assertInvariant(this.#tree !== this.#noTree, 'only a loaded tree changes')
    this.#tree.apply(bytes, 0, bytes.length)
    this.isCatchingUp = isCommitted
    this.#options.observer?.applied(zxid, bytes, 0, bytes.length, false)
    this.#options.applied(proposal)
    this.maintainStore(false)
  }

  writeEpoch(name: 'currentEpoch' | 'acceptedEpoch', epoch: number, written: () => void): void {
    this.#guard.writeEpoch(name, epoch, this.#guarded(written))
  }

  writeHardState(state: HardState, done: () => void): void {
    this.#guard.writeHardState(state, this.#guarded(done))
  }

  prepareVote(vote: HardState, done?: () => void): void {
    this.#guard.files.hardState.prepareVote(vote, done && this.#guarded(done))
  }

  isPrepared(state: HardState): boolean {
    return this.#guard.files.hardState.isPrepared(state)
  }

  setPeersWithData(serverIds: readonly number[]): void {
    this.#guard.mark.setPeers(serverIds)
  }

  /** Gives up the tree and the log until a leader replaces them, also across restarts. The engine must have stopped. */
  condemn(reason: string, done: () => void): void {
    this.#exclusively((finish) =>
      this.#closeLog(() => {
        this.#loseState(new LogError('DATA_DAMAGED', reason))
        this.#guard.repair.beforeChange(this.#unlessFailed(() => finish(done)))
      }),
    )
  }

  /** A leader has sent everything that this server may have acknowledged, or the engine itself now withholds its vote until then. */
  endRepair(): void {
    if (isSimulated()) assertInvariant(!this.#isStateLost, 'a repair ends with a state')
    this.#guard.endRepair((flushed) => this.sync(flushed))
  }

  /** Starts a new log file with the next append. Called when a snapshot is taken. */
  roll(): void {
    this.#log.roll()
    // A store's flusher does this before each of its writes.
    if (this.#manager.flusher === undefined) this.changeJournal?.flush()
  }

  truncate(zxid: Zxid, done: (isDone: boolean) => void, progressed?: () => void): void {
    if (this.#isStateLost || this.#guard.refusesTruncation(zxid)) return done(false)
    this.#exclusively((end) => {
      const finish = (isDone: boolean): void => {
        const isCut = !isDone || this.#log.lastZxid <= zxid
        assertInvariant(
          isCut,
          'nothing after a truncation point is loaded',
          this.#log.lastZxid,
          zxid,
        )
        if (isDone) this.#guard.lineage.truncated(zxid)
        this.#guard.mark.synced(this.#log.durableZxid)
        end(() => done(isDone))
      }
      this.#guard.mark.lowerZxid(
        zxid,
        this.#unlessFailed(() => this.#truncate(zxid, finish, progressed)),
      )
    })
  }

  #truncate(zxid: Zxid, finish: (isDone: boolean) => void, progressed?: () => void): void {
    codeProbe('history.truncation-begins')
    const { epochEnds, committed } = this.#guard.mark
    const load: LedgerLoad = {
      cause: 'truncated',
      progressed,
      expectedZxids: [...epochEnds, committed],
    }
    const unchanged = { ...load, expectedZxids: [...epochEnds, this.#log.lastZxid] }
    if (zxid === this.#tree.lastZxid && zxid < this.#log.lastZxid)
      return this.#log.close(() => this.#truncateTail(zxid, finish), { isTreeKept: true })
    this.#closeLog(() =>
      this.#manager.truncate(zxid, (error) => {
        if (this.#hasFailed) return
        if (error === undefined) return this.#load(load, () => finish(true))
        if (!isTruncationImpossible(error)) return this.#fail(error)
        if (!this.#manager.isTreeKept) return this.#load(unchanged, () => finish(false))
        this.#log.reopen()
        finish(false)
      }),
    )
  }

  receiveState(zxid: Zxid): StateReceiver {
    return this.#installer.receive(zxid)
  }

  get acceptsStoreFiles(): boolean {
    return this.#installer.files?.isAccepting === true
  }

  openFileImage(ready: (image: StateImage) => void): Appointment | undefined {
    return this.#installer.files?.openImage(ready, () => this.openImage(ready))
  }

  openImage(ready: (image: GatedImage) => void): Appointment {
    return this.#images.open(ready)
  }

  /** Reads up to the last durable transaction. Later ones, including those whose fsync is in flight, must come from memory. */
  readAfter(after: Zxid): ProposalReader | undefined {
    const range = { after, upTo: this.#log.durableZxid }
    return this.#attempt(() => openLedgerLog(this.#directories, range))
  }

  indexToward(zxid: Zxid): boolean {
    return indexLedgerLog(this.#directories, zxid)
  }

  sizesAfter(after: Zxid): { readonly snapshotBytes: number; readonly logBytes: number } {
    const sizes = this.#attempt(() => ledgerSizes(this.#directories, after))
    if (sizes === undefined) return { snapshotBytes: 0, logBytes: 0 }
    return { ...sizes, snapshotBytes: this.storeStatus()?.diskBytes ?? sizes.snapshotBytes }
  }

  surveyAfter(after: Zxid, ready: (log: OlderLog) => void): void {
    const options = this.backgroundFiles
    if (options.disk.background === undefined) return ready(this)
    const sizes = {
      durableZxid: () => this.#log.durableZxid,
      storeBytes: () => this.storeStatus()?.diskBytes,
    }
    surveyLedgerLog(options, { after, ...sizes }, (error, log) =>
      this.#unlessFailed(this.#guarded(() => ready(log!)))(error),
    )
  }

  /** For reads that must not block. */
  get backgroundFiles(): LedgerLogOptions {
    return { ...this.#directories, disk: this.#options.backgroundDisk ?? this.#options.disk }
  }

  /** Makes all appended transactions durable and closes the log. No method may be called afterwards. */
  close(done: () => void): void {
    this.#exclusively(() =>
      this.#closeLog(() => {
        this.changeJournal?.close()
        this.#guard.close(done)
      }),
    )
  }

  get logStep(): string | undefined {
    return this.#log.step
  }

  whenLogIdle(done: () => void): void {
    this.#log.whenIdle(done)
  }

  /** Snapshots, the store and the change journal hold only what the tree has applied, so they carry on. */
  #truncateTail(zxid: Zxid, done: (isDone: boolean) => void): void {
    codeProbe('history.unapplied-tail-truncated')
    truncateLogTail({ ...this.#directories, zxid }, this.backgroundFiles.disk, (error) => {
      if (error !== undefined && !isTruncationImpossible(error)) this.#fail(error)
      if (this.#hasFailed) return
      if (error === undefined) this.#log.truncated(zxid)
      else this.#log.reopen()
      done(error === undefined)
    })
  }

  #recover(done: () => void): void {
    const refused = (error: Error): void =>
      this.#guard.judge(error, () => {
        this.#loseState(error)
        done()
      })
    let load: LedgerLoad
    try {
      load = { cause: 'recovered', expectedZxids: this.#guard.start(), refused }
    } catch (error) {
      return refused(asError(error))
    }
    this.#load(load, () => this.#guard.recovered(this, done))
  }

  #newInstaller(): LedgerInstaller {
    return new LedgerInstaller(this.#options, {
      manager: this.#manager,
      directories: this.#directories,
      exclusively: (task) => this.#exclusively(task),
      leave: (left) =>
        this.#closeLog(() => {
          this.#leaveTree()
          left()
        }),
      replacing: (zxid, ready) => this.#guard.beforeInstallation(zxid, ready),
      replaced: (state, installed) => this.#replaced(state, installed),
      unlessFailed: (next) => this.#unlessFailed(next),
      failed: (error) => this.#fail(error),
    })
  }

  #newManager(): TreeManager {
    const { store } = this.#options
    const keptZxid = (zxid: Zxid): Zxid => this.changeJournal?.neededLogZxidBefore(zxid) ?? Infinity
    if (store === undefined || store.migratesToMemory === true)
      return new MemoryTreeManager(this.#options, this.#directories, keptZxid)
    return new StoredTreeManager({ ...this.#options, store }, this.#directories, {
      durableZxid: () => this.#log.durableZxid,
      requestSync: () => this.sync(() => {}),
      roll: () => this.roll(),
      keptZxid,
      flushJournal: (done) => (this.changeJournal ? this.changeJournal.flush(done) : done()),
      flushed: (zxid) => {
        if (zxid === undefined) return
        this.upkeep.unloadable.replaced(`${this.#directories.dataDirectory}/${snapshotName(zxid)}`)
      },
      isTransferring: () => this.#images.isOpen,
      postponed: (error) => this.upkeep.creationFailed(error),
      failed: (error) => this.#fail(error),
    })
  }

  /** Runs the task with exclusive access to the log. The task ends by calling `finish` with its caller's callback. */
  #exclusively(task: (finish: (done: () => void) => void) => void): void {
    this.isCatchingUp = false
    this.upkeep.changeStarted()
    this.#log.exclusively((release) =>
      task((done) => {
        this.upkeep.changeEnded()
        this.#guarded(done)()
        release()
      }),
    )
  }

  /** Also waits for a purge, and for the last call of an aborted snapshot, which may be its rename. */
  #closeLog(closed: () => void): void {
    // Another write may have failed while a received snapshot was being fsynced.
    if (this.#hasFailed) return
    this.changeJournal?.leaveLog()
    this.#log.close(() =>
      whenDiskIdle(this.backgroundFiles.disk, () => {
        if (!this.#hasFailed) this.#manager.release(closed)
      }),
    )
  }

  #unlessFailed(next: () => void): Done {
    return (error) => {
      if (error !== undefined) this.#fail(error)
      if (!this.#hasFailed) next()
    }
  }

  /** Wraps a disk callback so that a failed read of the store fails this ledger, because the callback has no caller to catch it. */
  #guarded(run: () => void): () => void {
    return () => {
      try {
        run()
      } catch (error) {
        const failure = this.#tree.storage?.failure
        if (failure === undefined) throw error
        this.#fail(storeFailed('read', failure))
      }
    }
  }

  /** Loads what is on disk into a new tree and begins a new log after it. */
  #load({ cause, progressed, expectedZxids, refused }: LedgerLoad, loaded: () => void): void {
    const { observer } = this.#options
    this.#leaveTree()
    this.#manager.load({ progressed, expectedZxids }, (result) => {
      if (this.#hasFailed) return
      if (result instanceof Error) return refused ? refused(result) : this.#fail(result)
      const { tree, recovery, recent, replayed } = result
      this.upkeep.loaded(recovery)
      for (const { zxid, bytes } of replayed) observer?.applied(zxid, bytes, 0, bytes.length, true)
      this.#replayed = recovery
      this.#recovery = recovery
      for (const zxid of recovery.epochEnds ?? []) this.#guard.mark.epochEnded(zxid)
      this.#adopt(tree, recovery.lastZxid, recent)
      observer?.loaded(this.#tree, cause)
      loaded()
    })
  }

  #loseState(evidence: Error): void {
    this.#isStateLost = true
    this.#recent = []
    this.#leaveTree()
    this.#log.continueAt(0)
    this.#guard.mark.suspend()
    this.#guard.repair.begin(evidence)
  }

  #leaveTree(): void {
    this.#tree = this.#noTree
    this.#images.leaveTree()
    this.changeJournal?.leaveTree()
  }

  #adopt(tree: Tree, lastZxid: Zxid, recent: readonly Proposal[]): void {
    assertInvariant(this.#tree === this.#noTree, 'the old tree is dropped before a load')
    assertInvariant(this.upkeep.revision === undefined, 'a load outdates every check of the files')
    if (isSimulated()) {
      assertInvariant(tree.lastZxid === lastZxid, 'a loaded tree has the whole log', lastZxid)
      assertInvariant((recent.at(-1)?.zxid ?? lastZxid) === lastZxid, 'recent entries end the log')
    }
    this.#log.continueAt(lastZxid)
    this.#guard.mark.loaded(lastZxid)
    this.#tree = tree
    this.#isStateLost = false
    this.#recent = recent
    this.changeJournal?.treeLoaded(tree)
    this.#images.enterTree(tree)
  }

  /** Ends an installation. */
  #replaced(
    { tree, zxid }: { readonly tree: Tree; readonly zxid: Zxid },
    installed: () => void,
  ): void {
    this.#replayed = { replayedCount: 0, replayedBytes: 0 }
    this.upkeep.unloadable.allReplaced()
    this.changeJournal?.logRemoved()
    this.#guard.lineage.replaced()
    this.#adopt(tree, zxid, [])
    this.#options.observer?.loaded(tree, 'replaced')
    // An owner that names no engine decides by itself when it votes again.
    if (this.hardState?.standing === 'joining' || this.#options.consensus === undefined)
      this.endRepair()
    installed()
  }

  /** @returns undefined if `run` throws, which also fails this ledger */
  #attempt<T>(run: () => T): T | undefined {
    try {
      return run()
    } catch (error) {
      this.#fail(asError(error))
      return undefined
    }
  }

  #fail(error: Error): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    // A damaged ledger writes nothing until it has a leader.
    if (this.needsSnapshot || this.#installer.hasFailed) this.upkeep.copyFailure = error
    this.#guard.abandon()
    this.changeJournal?.abandon()
    this.#manager.abandon()
    this.#log.abandon()
    this.#options.failed(error)
  }
}
