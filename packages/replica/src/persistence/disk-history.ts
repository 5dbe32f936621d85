/**
 * The history of a replica on a Disk: its log, its engine's hard state, and the tree that results from the log.
 *
 * 1. Every later load includes all fsynced transactions, unless a leader has had them truncated or replaced.
 * 2. The disk holds exactly one history at any moment. A crash during a truncation leaves a longer prefix of the old history. A crash
 *    during a snapshot installation leaves the old or the new history, never a mixture and never one with a gap.
 * 3. Truncations, installations and loads run one at a time, with no fsync in flight and the log closed. Later appends go to a new
 *    file (ZOOKEEPER-1154, 1489).
 * 4. After a disk failure, `failed` is called once, and nothing else is called or written (ZOOKEEPER-3701).
 * 5. A membership that this server accepts is on disk before any later transaction or epoch is (ADR 18).
 */
import type {
  Appointment,
  HardState,
  OlderLog,
  Proposal,
  ProposalReader,
  StateImage,
  StateReceiver,
} from '@quorate/consensus'
import {
  adoptReceivedState,
  asError,
  type Disk,
  LogError,
  LogPlaces,
  type OpenStore,
  type Recovery,
  storeFailed,
  StoreUnusableError,
  versionDirectory,
} from '@quorate/log'
import { truncateLogTail, whenDiskIdle, whenRead } from '@quorate/log/internal'
import { assertInvariant, type Zxid } from '@quorate/protocol'
import { Tree } from '@quorate/tree'
import { DeprecatedHistoryMembers } from '../compat/history-members.ts'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import type { Replayed } from './snapshot-schedule.ts'
import { FetchedLogReader } from './fetched-log-reader.ts'
import { HardStateFile } from './hard-state-file.ts'
import { HistoryEpochs } from './history-epochs.ts'
import { type GatedImage, HistoryImageGate } from './history-image-gate.ts'
import { HistoryLog } from './history-log.ts'
import {
  type HistoryLogOptions,
  historySizes,
  indexHistoryLog,
  openHistoryLog,
} from './history-log-reader.ts'
import { HistoryStateReceiver, openSpool, type Reception } from './history-state-receiver.ts'
import type { HistoryObserver } from '../composition/server-driver.ts'
import type { MemberHistory } from './member-history.ts'
import type { DiskHistoryOptions } from './disk-history-options.ts'
import { MemoryTreeKeeper } from './memory-tree-keeper.ts'
import { fileStreamMark } from './stored/files/file-stream.ts'
import type { FileTransfers } from './stored/files/file-transfers.ts'
import type { StoreStatus } from './stored/store-options.ts'
import { StoredTreeKeeper } from './stored/stored-tree-keeper.ts'
import type { TreeKeeper } from './tree-keeper.ts'

export type { DiskHistoryOptions }

type LoadCause = Parameters<HistoryObserver['loaded']>[1]

export class DiskHistory extends DeprecatedHistoryMembers implements MemberHistory {
  readonly changeJournal: ChangeJournal | undefined
  readonly #options: DiskHistoryOptions
  /** The directories include the version-2 folder. */
  readonly #directories: HistoryLogOptions
  readonly #epochs: HistoryEpochs
  readonly #hardState: HardStateFile
  readonly #log: HistoryLog
  readonly #keeper: TreeKeeper
  readonly #images = new HistoryImageGate(() => this.#options.imageOpening?.())
  /** An empty placeholder that is used during a load, because memory may not suffice for two full trees. */
  readonly #noTree: Tree
  #tree: Tree
  #recent: readonly Proposal[] = []
  #replayed: Replayed = { replayedCount: 0, replayedBytes: 0 }
  #recovery: Recovery | undefined
  #receivedCount = 0
  #hasFailed = false
  #isStateLost = false

  constructor(options: DiskHistoryOptions) {
    super()
    const { disk, platform, dataDirectory, logDirectory } = options
    this.#options = options
    this.changeJournal = options.changeJournal
    // Shared by all log readers: after a failover, a leader reads the log for all learners at once.
    const places = new LogPlaces()
    this.#directories = {
      disk,
      platform,
      dataDirectory: versionDirectory(dataDirectory),
      logDirectory: versionDirectory(logDirectory),
      places,
    }
    this.#epochs = new HistoryEpochs(disk, this.#directories.dataDirectory, (error) =>
      this.#fail(error),
    )
    this.#hardState = new HardStateFile(disk, this.#directories.dataDirectory)
    this.#keeper = this.#newKeeper()
    this.#noTree = new Tree(options.treeOptions)
    this.#noTree.createSystemNodes()
    this.#tree = this.#noTree
    this.#log = new HistoryLog(options, places, {
      synced: (acknowledge) => {
        const { flusher } = this.#keeper
        if (flusher === undefined) acknowledge()
        else flusher.logSynced(this.#guarded(acknowledge))
      },
      failed: (error) => this.#fail(error),
    })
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
    return this.#epochs.currentEpoch
  }

  get acceptedEpoch(): number {
    return this.#epochs.acceptedEpoch
  }

  get hardState(): HardState | undefined {
    return this.#hardState.state
  }

  get recent(): readonly Proposal[] {
    return this.#recent
  }

  get membershipText(): string | undefined {
    const text = this.tree.membership()
    if (text === null || text.length === 0) return undefined
    return this.#options.platform.utf8Decode(text, 0, text.length)
  }

  /** What the last load had to replay. */
  get replayed(): Replayed {
    return this.#replayed
  }

  /** The result of the last load from the snapshots and the log; undefined before the first. */
  get recovery(): Recovery | undefined {
    return this.#recovery
  }

  /** The store is unusable, and the tree is empty. Nothing may be appended until a snapshot has been installed. */
  get isStateLost(): boolean {
    return this.#isStateLost
  }

  storeStatus(): StoreStatus | undefined {
    return this.#keeper.status()
  }

  maintainStore(isCommitted: boolean): void {
    this.#keeper.flusher?.maintain(isCommitted)
  }

  ticked(): void {
    // The engine has its own copy, and this one is useless once the log has grown.
    if ((this.#recent.at(-1)?.zxid ?? Infinity) < this.lastZxid) this.#recent = []
    this.#keeper.flusher?.ticked()
    this.changeJournal?.ticked()
  }

  requestCheckpoint(): boolean {
    this.#keeper.flusher?.requestCheckpoint()
    return !this.#keeper.isTreeKept
  }

  /** The first recovery. */
  start(done: () => void): void {
    const { logDirectory: directory, places } = this.#directories
    this.changeJournal?.start({ directory, places: places!, writer: this })
    this.#exclusively((finish) =>
      this.#load('recovered', undefined, () => this.#openEngineFiles(() => finish(done))),
    )
  }

  append(proposal: Proposal): void {
    this.#log.append(proposal)
    this.#keeper.flusher?.appended()
  }

  sync(done: () => void): void {
    this.#log.sync(done)
  }

  apply(proposal: Proposal): void {
    const { zxid, bytes } = proposal
    assertInvariant(
      zxid <= this.#log.lastZxid,
      'only logged transactions are applied',
      zxid,
      this.#log.lastZxid,
    )
    this.#tree.apply(bytes, 0, bytes.length)
    this.#options.observer?.applied(zxid, bytes, 0, bytes.length, false)
    this.#options.applied?.(proposal)
    this.maintainStore(false)
  }

  writeEpoch(name: 'currentEpoch' | 'acceptedEpoch', epoch: number, written: () => void): void {
    const done = this.#guarded(written)
    this.#options.membershipWrites.whenIdle(() => this.#epochs.write(name, epoch, done))
  }

  writeHardState(state: HardState, done: () => void): void {
    this.#options.membershipWrites.whenIdle(() => {
      if (this.#hasFailed) return
      this.#hardState.write(state, (error) => {
        if (error !== undefined) this.#fail(error)
        if (!this.#hasFailed) this.#guarded(done)()
      })
    })
  }

  /** Starts a new log file with the next append. Called when a snapshot is taken. */
  roll(): void {
    this.#log.roll()
    // A store's flusher does this before each of its writes.
    if (this.#keeper.flusher === undefined) this.changeJournal?.flush()
  }

  truncate(zxid: Zxid, done: (isDone: boolean) => void, progressed?: () => void): void {
    this.#exclusively((end) => {
      const finish = (isDone: boolean): void => {
        const isCut = !isDone || this.#log.lastZxid <= zxid
        assertInvariant(
          isCut,
          'nothing after a truncation point is loaded',
          this.#log.lastZxid,
          zxid,
        )
        end(() => done(isDone))
      }
      if (zxid === this.#tree.lastZxid && zxid < this.#log.lastZxid)
        return this.#log.close(() => this.#truncateTail(zxid, finish), { isTreeKept: true })
      this.#closeLog(() =>
        this.#keeper.truncate(zxid, (error) => {
          if (this.#hasFailed) return
          if (error === undefined) return this.#load('truncated', progressed, () => finish(true))
          if (!isImpossible(error)) return this.#fail(error)
          if (!this.#keeper.isTreeKept)
            return this.#load('truncated', progressed, () => finish(false))
          this.#log.reopen()
          finish(false)
        }),
      )
    })
  }

  receiveState(zxid: Zxid): StateReceiver {
    return new HistoryStateReceiver(this.#options, (firstByte) =>
      firstByte === fileStreamMark && this.#files !== undefined
        ? this.#receiveFiles(this.#files, zxid)
        : this.#receiveSnapshot(zxid),
    )
  }

  get acceptsStoreFiles(): boolean {
    return this.#files?.isAccepting === true
  }

  openFileImage(ready: (image: StateImage) => void): Appointment | undefined {
    return this.#files?.openImage(ready, () => this.openImage(ready))
  }

  openImage(ready: (image: GatedImage) => void): Appointment {
    return this.#images.open(ready)
  }

  /** Reads up to the last durable transaction. Later ones, including those whose fsync is in flight, must come from memory. */
  readAfter(after: Zxid): ProposalReader | undefined {
    const range = { after, upTo: this.#log.durableZxid }
    return this.#attempt(() => openHistoryLog(this.#directories, range))
  }

  indexToward(zxid: Zxid): boolean {
    return indexHistoryLog(this.#directories, zxid)
  }

  sizesAfter(after: Zxid): { readonly snapshotBytes: number; readonly logBytes: number } {
    const sizes = this.#attempt(() => historySizes(this.#directories, after))
    if (sizes === undefined) return { snapshotBytes: 0, logBytes: 0 }
    return { ...sizes, snapshotBytes: this.storeStatus()?.diskBytes ?? sizes.snapshotBytes }
  }

  surveyAfter(after: Zxid, ready: (log: OlderLog) => void): void {
    const options = this.backgroundFiles
    if (options.disk.background === undefined) return ready(this)
    const range = { after, upTo: this.#log.durableZxid }
    const survey = (disk: Disk): OlderLog => {
      const sizes = historySizes({ ...options, disk }, after)
      const isReadable = openHistoryLog({ ...options, disk }, range) !== undefined
      return {
        sizesAfter: () => ({
          ...sizes,
          snapshotBytes: this.storeStatus()?.diskBytes ?? sizes.snapshotBytes,
        }),
        readAfter: () =>
          isReadable
            ? new FetchedLogReader(options, { after, upTo: this.#log.durableZxid })
            : undefined,
      }
    }
    whenRead(options.disk, survey, (error, log) => {
      if (error !== undefined) this.#fail(error)
      if (!this.#hasFailed) this.#guarded(() => ready(log!))()
    })
  }

  /** For reads that must not block. It is unsupported, and may change in any release. */
  get backgroundFiles(): HistoryLogOptions {
    return { ...this.#directories, disk: this.#options.backgroundDisk ?? this.#options.disk }
  }

  /** Makes all appended transactions durable and closes the log. No method may be called afterwards. */
  close(done: () => void): void {
    this.#exclusively(() =>
      this.#closeLog(() => {
        this.changeJournal?.close()
        done()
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
    truncateLogTail({ ...this.#directories, zxid }, this.backgroundFiles.disk, (error) => {
      if (error !== undefined && !isImpossible(error)) this.#fail(error)
      if (this.#hasFailed) return
      if (error === undefined) this.#log.truncated(zxid)
      else this.#log.reopen()
      done(error === undefined)
    })
  }

  #openEngineFiles(done: () => void): void {
    this.#attempt(() => this.#hardState.read())
    if (this.#hasFailed) return
    // Do not create Zab's epoch files in a directory that has Raft or Paxos state: Zab is going to refuse that directory.
    if (this.#options.keepsEpochFiles === false || this.hardState !== undefined) return done()
    this.#attempt(() => this.#epochs.read(this.#log.lastZxid))
    this.#epochs.writeDerived(done)
  }

  #newKeeper(): TreeKeeper {
    const { store } = this.#options
    if (store === undefined || store.migratesToMemory === true)
      return new MemoryTreeKeeper(this.#options, this.#directories)
    return new StoredTreeKeeper({ ...this.#options, store }, this.#directories, {
      durableZxid: () => this.#log.durableZxid,
      requestSync: () => this.sync(() => {}),
      roll: () => this.roll(),
      keptZxid: (zxid) => this.changeJournal?.neededLogZxidBefore(zxid) ?? Infinity,
      flushJournal: (done) => (this.changeJournal ? this.changeJournal.flush(done) : done()),
      isTransferring: () => this.#images.isOpen,
      failed: (error) => this.#fail(error),
    })
  }

  /** Runs the task with exclusive access to the log. The task ends by calling `finish` with its caller's callback. */
  #exclusively(task: (finish: (done: () => void) => void) => void): void {
    this.#log.exclusively((release) =>
      task((done) => {
        this.#guarded(done)()
        release()
      }),
    )
  }

  /** Also waits for a purge, and for the last call of an aborted snapshot, which may be its rename. */
  #closeLog(closed: () => void): void {
    this.changeJournal?.leaveLog()
    this.#log.close(() =>
      whenDiskIdle(this.backgroundFiles.disk, () => {
        if (!this.#hasFailed) this.#keeper.release(closed)
      }),
    )
  }

  /** Wraps a disk callback so that a failed read of the store fails this history, because the callback has no caller to catch it. */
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
  #load(cause: LoadCause, progressed: (() => void) | undefined, loaded: () => void): void {
    const { observer } = this.#options
    this.#leaveTree()
    this.#keeper.load(progressed, (result) => {
      if (this.#hasFailed) return
      if (result instanceof StoreUnusableError && cause === 'recovered')
        return this.#loseState(result, loaded)
      if (result instanceof Error) return this.#fail(result)
      const { tree, recovery, recent, replayed } = result
      for (const report of recovery.reports) this.#options.reported?.(report)
      for (const { zxid, bytes } of replayed) observer?.applied(zxid, bytes, 0, bytes.length, true)
      this.#replayed = recovery
      this.#recovery = recovery
      this.#adopt(tree, recovery.lastZxid, recent)
      observer?.loaded(this.#tree, cause)
      loaded()
    })
  }

  #loseState(error: StoreUnusableError, started: () => void): void {
    if (this.#options.awaitsLostState !== true) return this.#fail(error)
    this.#isStateLost = true
    this.#log.continueAt(error.lastZxid)
    const message = `The store and its checkpoints are damaged (${error.reason}). This server does not vote or serve clients until it has a snapshot from the leader. Check the disk.`
    this.#options.report?.({ level: 'error', code: 'STORE_LOST', message })
    started()
  }

  #leaveTree(): void {
    this.#tree = this.#noTree
    this.#images.leaveTree()
    this.changeJournal?.leaveTree()
  }

  #adopt(tree: Tree, lastZxid: Zxid, recent: readonly Proposal[]): void {
    this.#log.continueAt(lastZxid)
    this.#tree = tree
    this.#isStateLost = false
    this.#recent = recent
    this.changeJournal?.treeLoaded(tree)
    this.#images.enterTree(tree)
  }

  get #files(): FileTransfers | undefined {
    return this.#keeper instanceof StoredTreeKeeper ? this.#keeper.files : undefined
  }

  #receiveSnapshot(zxid: Zxid): Reception {
    const attempt = ++this.#receivedCount
    const spool = openSpool(this.#options, { zxid, attempt, failed: (error) => this.#fail(error) })
    const install: Reception['install'] = (done, progressed) =>
      this.#exclusively((finish) =>
        spool.seal(() =>
          this.#install({ temporary: spool.path, zxid }, progressed, () => finish(done)),
        ),
      )
    return { spool, install }
  }

  #receiveFiles(files: FileTransfers, zxid: Zxid): Reception {
    const keeper = this.#keeper as StoredTreeKeeper
    const spool = files.newSpool(zxid)
    const adopt = (received: OpenStore, installed: () => void): void => {
      this.#leaveTree()
      keeper.adoptFiles(received, (failure) =>
        this.#replaced(failure, { tree: received.tree, zxid }, installed),
      )
    }
    const install: Reception['install'] = (done, progressed) =>
      this.#exclusively((finish) =>
        keeper.loadFiles(spool, progressed, (result) => {
          if (result instanceof Error) finish(() => done(result))
          else this.#closeLog(() => adopt(result, () => finish(done)))
        }),
      )
    return { spool, install }
  }

  /** @param state the received snapshot, in a durable temporary file */
  #install(
    state: { readonly temporary: string; readonly zxid: Zxid },
    progressed: (() => void) | undefined,
    installed: () => void,
  ): void {
    const { disk } = this.#options
    const { temporary: path, zxid } = state
    this.#closeLog(() => {
      this.#leaveTree()
      // Load first and remove the old history afterwards, so that an unloadable snapshot destroys nothing.
      this.#keeper.loadReceived({ disk, path, zxid }, progressed, (tree) => {
        if (tree instanceof Error) return this.#fail(tree)
        adoptReceivedState(disk, this.#directories, state, (error) => {
          if (error !== undefined) this.#fail(error)
          if (this.#hasFailed) return
          this.#keeper.adoptReceived((failure) =>
            this.#replaced(failure, { tree, zxid }, installed),
          )
        })
      })
    })
  }

  /** Ends an installation. */
  #replaced(
    failure: Error | undefined,
    { tree, zxid }: { readonly tree: Tree; readonly zxid: Zxid },
    installed: () => void,
  ): void {
    if (failure !== undefined) this.#fail(failure)
    if (this.#hasFailed) return
    this.#replayed = { replayedCount: 0, replayedBytes: 0 }
    this.changeJournal?.logRemoved()
    this.#adopt(tree, zxid, [])
    this.#options.observer?.loaded(tree, 'replaced')
    installed()
  }

  /** @returns undefined if `run` throws, which also fails this history */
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
    this.#epochs.stop()
    this.changeJournal?.abandon()
    this.#keeper.abandon()
    this.#log.abandon()
    this.#options.failed(error)
  }
}

function isImpossible(error: Error): boolean {
  return error instanceof LogError && error.code === 'LOG_TRUNCATE_IMPOSSIBLE'
}
