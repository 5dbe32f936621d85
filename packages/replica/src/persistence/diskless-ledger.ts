/**
 * The ledger of a member whose disk is full. It reads the disk once, and keeps what the leader sends afterwards in memory only.
 *
 * 1. No file is written, not even the data that a normal startup makes durable again: a full copy-on-write file system (btrfs, ZFS)
 *    cannot even overwrite existing data. The log, snapshots and epochs on disk record this server's promises, and stay unchanged.
 * 2. The state in memory is not durable and must never be reported as durable. The server neither votes nor counts towards a quorum.
 * 3. The ledger cannot be truncated, because it keeps nothing to rebuild the tree from. The server asks the leader for a snapshot instead.
 */
import type {
  OlderLog,
  ProposalReader,
  StateReceiver,
} from '@quorate/consensus/engine/engine-ports'
import type { HardState } from '@quorate/consensus/engine/hard-state'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { asError } from '@quorate/log/log-error'
import { recover } from '@quorate/log/recovery/recovery'
import { StateSpool } from '@quorate/log/transfer/state-spool'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Lineage } from '@quorate/protocol/peer/lineage'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { Tree } from '@quorate/tree/tree'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'
import { LineageTracker } from './damage/lineage-tracker.ts'
import { examine } from './damage/verdict.ts'
import { EngineFiles } from './engine-files.ts'
import { LedgerLoadPacer, type ReceivedSnapshot } from './ledger-load-pacer.ts'
import { LedgerLoader } from './ledger-loader.ts'
import { LedgerStateReceiver } from './ledger-state-receiver.ts'
import type { MemberLedger } from './member-ledger.ts'
import { SpoolInMemory } from './spool-in-memory.ts'

export class DisklessLedger implements MemberLedger {
  currentEpoch = 0
  acceptedEpoch = 0
  /** This server has no vote to lose, and keeps its tree in memory. */
  readonly needsSnapshot = false
  readonly acceptsStoreFiles = false
  readonly peersWithData: undefined = undefined
  readonly changeJournal: ChangeJournal | undefined
  readonly #options: DiskLedgerOptions
  readonly #loads: LedgerLoadPacer
  readonly #files: EngineFiles
  readonly #lineage: LineageTracker
  #committedZxid: Zxid = 0
  #tree: Tree
  #lastZxid: Zxid = 0
  #recent: readonly Proposal[] = []
  #receivedCount = 0
  #hasFailed = false

  constructor(options: DiskLedgerOptions) {
    this.#options = options
    this.changeJournal = options.changeJournal
    this.#loads = new LedgerLoadPacer(options)
    this.#files = new EngineFiles(options, (error) => this.#fail(error))
    this.#lineage = new LineageTracker(options)
    this.#tree = this.#emptyTree()
  }

  get tree(): Tree {
    return this.#tree
  }

  get lastZxid(): Zxid {
    return this.#lastZxid
  }

  get hardState(): HardState | undefined {
    return this.#files.hardState.state
  }

  get recent(): readonly Proposal[] {
    return this.#recent
  }

  get membershipText(): string | undefined {
    const text = this.#tree.membership()
    if (text === null || text.length === 0) return undefined
    return utf8Decode(text, 0, text.length)
  }

  get lineage(): Lineage {
    return this.#lineage.lineage(this.#lastZxid, this.#committedZxid)
  }

  learnLineage(lineage: Lineage): void {
    this.#lineage.learn(lineage, this.#lastZxid)
  }

  start(done: () => void): void {
    const { disk, dataDirectory, observer } = this.#options
    const mark = readDurableMark(disk, versionDirectory(dataDirectory))
    let expectedZxids: readonly Zxid[] = []
    if (!this.#attempt(() => (expectedZxids = examine(this.#options, mark, this.#files)))) return
    codeProbe('history.starts-without-disk')
    this.#lineage.start(mark)
    this.#committedZxid = mark?.committed ?? 0
    const loader = new LedgerLoader(this.#options)
    const options = { ...this.#options, ...this.#loads.pacing(), target: loader, settlesLog: false }
    recover({ ...options, expectedZxids }, (error, recovery) => {
      if (recovery === undefined) return this.#fail(error ?? new Error('recovery returned no data'))
      for (const report of recovery.reports) this.#options.reported(report)
      for (const { zxid, bytes } of loader.replayed)
        observer?.applied(zxid, bytes, 0, bytes.length, true)
      this.#adopt(loader.tree, recovery.lastZxid, loader.recent)
      const isFromStandalone = this.#files.marked.epoch === 0
      this.#lineage.recovered({ tree: loader.tree, recent: loader.recent, isFromStandalone })
      if (!this.#attempt(() => this.#readEpochs())) return
      observer?.loaded(this.#tree, 'held')
      done()
    })
  }

  append(proposal: Proposal): void {
    const { zxid } = proposal
    assertInvariant(zxid > this.#lastZxid, 'zxids increase', zxid, this.#lastZxid)
    this.#lineage.appended(proposal, this.#lastZxid)
    this.#lastZxid = zxid
  }

  sync(done: () => void): void {
    done()
  }

  apply(proposal: Proposal): void {
    const { zxid, bytes } = proposal
    if (isSimulated()) assertInvariant(zxid <= this.#lastZxid, 'only appended entries are applied')
    this.#tree.apply(bytes, 0, bytes.length)
    this.#options.observer?.applied(zxid, bytes, 0, bytes.length, false)
    this.#options.applied(proposal)
  }

  /** Keeps the epoch in memory only. This is safe because an epoch that only an observer accepts is not a promise to anyone. */
  writeEpoch(name: 'currentEpoch' | 'acceptedEpoch', epoch: number, done: () => void): void {
    this[name] = epoch
    done()
  }

  writeHardState(): void {
    assertInvariant(false, 'a server without a disk promises nothing')
  }

  setPeersWithData(): void {}

  prepareVote(_vote: HardState, done?: () => void): void {
    done?.()
  }

  isPrepared(): boolean {
    return false
  }

  truncate(zxid: Zxid, done: (isDone: boolean) => void): void {
    const isUnapplied = zxid === this.#tree.lastZxid
    if (isUnapplied) this.#lastZxid = zxid
    if (isUnapplied) this.#lineage.truncated(zxid)
    done(isUnapplied)
  }

  receiveState(zxid: Zxid): StateReceiver {
    const disk = new SpoolInMemory()
    const spool = new StateSpool({
      disk,
      directory: '',
      zxid,
      attempt: ++this.#receivedCount,
      failed: (error) => this.#fail(error),
    })
    return new LedgerStateReceiver(this.#options, () => ({
      spool,
      install: (done, progressed) =>
        spool.seal(() => this.#install({ disk, path: spool.path, zxid }, progressed, done)),
    }))
  }

  /** Never needed: images are for learners and snapshots, and this server neither leads nor takes snapshots. */
  openImage(): Appointment {
    return { cancel() {} }
  }

  openFileImage(): undefined {
    return undefined
  }

  surveyAfter(_after: Zxid, ready: (log: OlderLog) => void): void {
    ready(this)
  }

  readAfter(): ProposalReader | undefined {
    return undefined
  }

  sizesAfter(): { readonly snapshotBytes: number; readonly logBytes: number } {
    return { snapshotBytes: 0, logBytes: 0 }
  }

  storeStatus(): undefined {
    return undefined
  }

  maintainStore(): void {}

  ticked(): void {
    this.changeJournal?.ticked()
  }

  close(done: () => void): void {
    this.#loads.abandon()
    done()
  }

  whenLogIdle(done: () => void): void {
    done()
  }

  #readEpochs(): void {
    const { epochs, hasEpochFiles } = this.#files
    if (hasEpochFiles) epochs.read(this.#lastZxid)
    this.currentEpoch = epochs.currentEpoch
    this.acceptedEpoch = epochs.acceptedEpoch
  }

  #install(state: ReceivedSnapshot, progressed: (() => void) | undefined, done: () => void): void {
    if (!this.#attempt(() => this.#options.abortSnapshot())) return
    // Drop the old tree first, because there may not be enough memory for two.
    this.#tree = this.#emptyTree()
    this.changeJournal?.leaveTree()
    this.#loads.loadReceived(state, progressed, (tree) => {
      if (tree instanceof Error) return this.#fail(tree)
      this.#lineage.replaced()
      if (state.zxid < this.#committedZxid) this.#committedZxid = 0
      this.#adopt(tree, state.zxid, [])
      this.#options.observer?.loaded(tree, 'held')
      done()
    })
  }

  #adopt(tree: Tree, lastZxid: Zxid, recent: readonly Proposal[]): void {
    this.#tree = tree
    this.#lastZxid = lastZxid
    this.#recent = recent
    this.changeJournal?.treeLoaded(tree)
  }

  #emptyTree(): Tree {
    const tree = new Tree(this.#options.treeOptions)
    tree.createSystemNodes()
    return tree
  }

  /** @returns whether `run` succeeded; if not, the failure has been reported */
  #attempt(run: () => void): boolean {
    try {
      run()
      return true
    } catch (error) {
      this.#fail(asError(error))
      return false
    }
  }

  #fail(error: Error): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#loads.abandon()
    this.#options.failed(error)
  }
}
