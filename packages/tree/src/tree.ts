/**
 * The replicated tree of znodes, its sessions and watches: the state machine that every server runs.
 *
 * 1. It changes only in {@link Tree.apply}, by transactions in zxid order: on the leader, on followers and during replay.
 * 2. Applying a transaction twice, or over a snapshot that already has some of its effects, gives the same tree: parents' counters only
 *    grow, and existing nodes are not created again (ZOOKEEPER-3125, 3249).
 * 3. The digest always matches the current nodes.
 * 4. A watch fires once the change is visible to reads, and before the reply to the change is built.
 * 5. A transaction's result is available right after it is applied, and for a while afterwards in the {@link OutcomeTable}.
 */
import { type Acl, openAcl, readAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, spanEquals } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { txnDigestLength } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { openAclId } from './acl/acl-table.ts'
import type { OwnerKind } from './store/node-owner.ts'
import { formatDigest } from './store/node-digest.ts'
import { absent, IntField, LongField } from './store/node-store.ts'
import { NodeReader } from './store/node-reader.ts'
import { Reclaimer, type Reclamation } from './store/reclaimer.ts'
import { configPath } from './prepare/reserved-paths.ts'
import { Preparer } from './prepare/preparer.ts'
import { QuotaManager } from './quota/quota-manager.ts'
import type { PreparerOptions } from './prepare/request-context.ts'
import type { DigestHalves, SnapshotImage, TreeLoader } from './snapshot/snapshot-image.ts'
import type { SessionEnd } from './sessions/session-ends.ts'
import { SnapshotWalk } from './snapshot/snapshot-walk.ts'
import { StoreLoader } from './snapshot/store-loader.ts'
import { StoredImage } from './stored/stored-image.ts'
import { TreeStorage, type TreeStorageOptions } from './stored/cache/tree-storage.ts'
import { txnPaths } from './apply/txn-paths.ts'
import { TreeError } from './tree-error.ts'
import { TreeState } from './store/tree-state.ts'
import { OutcomeTable } from './outcomes/outcome-table.ts'
import type { ControlChange, ControlView } from './partition/control-table.ts'
import { SubtreeScan } from './partition/subtree-scan.ts'
import { TreeMerger } from './partition/tree-merger.ts'
import type { ChangeRecorder } from './apply/change-recorder.ts'
import { type PathObserver, TxnApplier, type TxnMoment } from './apply/txn-applier.ts'
import { TxnResult } from './apply/txn-result.ts'
import { WatchTable } from './watches/watch-table.ts'

/** Follows the transactions that trees apply. See {@link ChangeRecorder}. */
export interface TxnRecorder {
  readonly changes: ChangeRecorder
  /** @param start where the transaction starts in the bytes of its operations */
  txnStarting(tree: Tree, moment: TxnMoment, start: number): void
  /** @param controlChanges undefined unless it is a partition transaction */
  txnApplied(controlChanges: readonly ControlChange[] | undefined): void
}

export interface TreeOptions {
  /** Whether 0xff… owners mark TTL nodes. Otherwise they are sessions, as in Apache ZooKeeper. */
  readonly extendedTypesEnabled: boolean
  /** Keeps the tree in a store instead of in memory. The tree starts with what the store holds. */
  readonly storage?: TreeStorageOptions | undefined
  /** Makes the tree throw TREE_PARTITIONED when it meets a partition transaction or partitioning metadata. */
  readonly refusesPartitions?: boolean | undefined
  readonly recorder?: TxnRecorder | undefined
  /** Called when a transaction's digest differs from the tree's after it is applied. This server or the one that wrote it has diverged. */
  readonly digestMismatched?: (mismatch: {
    readonly zxid: Zxid
    readonly expected: string
    readonly found: string
  }) => void
  /** Called when a change takes a subtree above the soft limits of its quota. */
  readonly softQuotaExceeded?: (notice: {
    readonly path: string
    readonly limits: string
    readonly use: string
  }) => void
}

export class Tree {
  /** The znodes, for reads. */
  readonly znodes: NodeReader
  /** Undefined for a tree that is held in memory. */
  readonly storage: TreeStorage | undefined
  readonly watches: WatchTable = new WatchTable()
  /** The outcomes of each session's latest writes. */
  readonly outcomes: OutcomeTable = new OutcomeTable()
  /** The result of the last applied transaction. */
  readonly result: TxnResult
  /** Frees the memory of deleted nodes and removed watches, which invalidates node handles. */
  readonly reclaimer: Reclaimer
  readonly #state: TreeState
  readonly #quotas: QuotaManager
  readonly #applier: TxnApplier
  readonly #options: TreeOptions
  readonly #reader: JuteReader
  /** The preparer from the last time that this server was the leader. */
  #preparer: Preparer | undefined

  constructor(options: TreeOptions) {
    this.#options = options
    this.storage = options.storage && new TreeStorage(options.storage, options, this.outcomes)
    this.#state = this.storage?.state ?? new TreeState(options.extendedTypesEnabled)
    this.znodes = new NodeReader(this.#state)
    this.reclaimer = new Reclaimer(() => this.#reclaim())
    this.#quotas = new QuotaManager(this.#state, ({ path, limits, use }) =>
      options.softQuotaExceeded?.({
        path: utf8Decode(path, 0, path.length),
        limits: `count=${limits.count},bytes=${limits.bytes}`,
        use: `count=${use?.count},bytes=${use?.bytes}`,
      }),
    )
    this.result = new TxnResult(this.#state)
    this.#applier = new TxnApplier({
      state: this.#state,
      watches: this.watches,
      quotas: this.#quotas,
      observer: this.result,
      recorder: options.recorder?.changes,
    })
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, { lengthMax: 0x7fff_ffff })
    if (this.storage === undefined) return
    this.#quotas.restore()
    this.#loadControl()
  }

  /** The paths that the transaction `bytes[start, end)` names, as views: what to prefetch before applying it. */
  static pathsOf(bytes: Uint8Array, start: number, end: number): Uint8Array[] {
    return txnPaths(bytes, start, end)
  }

  get lastZxid(): Zxid {
    return this.#state.lastZxid
  }

  /** {@link lastZxid} as Stats and events show it. The two differ only in a partitioned ensemble. */
  get position(): Zxid {
    return this.#state.lastZxid + this.#state.control.zxidOffset
  }

  /** False while the tree may have effects of later transactions, which a fuzzy snapshot brings. */
  get isExact(): boolean {
    return this.#state.exactZxid <= this.#state.lastZxid
  }

  /** The partitioning metadata of this tree's consensus group. */
  get control(): ControlView {
    return this.#state.control
  }

  /** Reports the path of each applied operation until the returned function is called. Subtree imports and purges are not reported. */
  observePaths(observer: PathObserver): () => void {
    const applier = this.#applier
    applier.pathObservers = [...applier.pathObservers, observer]
    return () => {
      applier.pathObservers = applier.pathObservers.filter((each) => each !== observer)
    }
  }

  /** Starts a walk of the subtree at `top`, which is not the root. The caller closes it. See {@link SubtreeScan}. */
  scanSubtree(top: string, changed?: (path: string) => void): SubtreeScan {
    return new SubtreeScan(this.#state, top, changed)
  }

  /** For Quorate's point-in-time restore of a partitioned ensemble. */
  merger(): TreeMerger {
    return new TreeMerger(this.#state, this.#quotas)
  }

  get digest(): DigestHalves {
    return this.#state.digest
  }

  /** Timeouts in ms of the global sessions. */
  get timeoutMsBySession(): ReadonlyMap<SessionId, number> {
    return this.#state.timeoutMsBySession
  }

  /** How a recent session ended. Undefined if it has not ended, or if this server has no record of it. */
  endOf(session: SessionId): SessionEnd | undefined {
    return this.#state.sessionEnds.of(session)
  }

  get ephemeralCount(): number {
    return this.#state.ephemeralCount
  }

  /** Closed sessions that still own ephemerals, because an earlier leader mistook those for TTL nodes. The leader closes them again. */
  get closedOwners(): ReadonlySet<SessionId> {
    return this.#state.closedOwners
  }

  /** Creates the nodes that every tree starts with. Call it only on an empty tree that will not load a snapshot. */
  createSystemNodes(): void {
    this.#createSystemNode(absent, '/', openAcl)
    const system = this.#createSystemNode(0, '/zookeeper', openAcl)
    this.#createSystemNode(system, '/zookeeper/quota', openAcl)
    this.#createConfigNode(system)
  }

  /**
   * Writes the active configuration to /zookeeper/config. Each server does this locally when it starts serving, because only a
   * reconfiguration has a transaction. The digest does not cover the node.
   *
   * Compatibility: Apache ZooKeeper sets the node's mtime to each server's own start time. Quorate leaves it unchanged, so that it is the
   * same on all servers.
   */
  showMembership(text: Uint8Array, version: Zxid): void {
    const { nodes, exactZxid, lastZxid } = this.#state
    // A server that is serving has applied every transaction whose effects the leader's snapshot may have contained.
    this.#state.exactZxid = Math.min(exactZxid, lastZxid)
    const node = nodes.find(configPath, 0, configPath.length)
    if (node === absent) return
    const at = nodes.dataOffset(node)
    const length = nodes.int(node, IntField.dataLength)
    if (spanEquals(text, nodes.dataChunk(node), at, at + Math.max(0, length))) return
    this.#state.setData(node, text, 0, text.length, -1)
    nodes.setInt(node, IntField.version, -1)
    nodes.setLong(node, LongField.mzxid, version)
  }

  /**
   * The data of /zookeeper/config, as set by the last reconfiguration or {@link showMembership}. Null if the node or its data is absent.
   */
  membership(): Uint8Array | null {
    const { nodes } = this.#state
    const node = nodes.find(configPath, 0, configPath.length)
    return node === absent ? null : nodes.dataCopy(node)
  }

  /** The tree must be empty. */
  loader(): TreeLoader {
    return new StoreLoader(this.#state, this.#quotas, this.outcomes, () => {
      this.#complete()
      this.#loadControl()
    })
  }

  /** Creates the preparer, which turns requests into transactions. Call it when leadership begins; the previous one becomes unusable. */
  preparer(options: PreparerOptions): Preparer {
    this.#preparer?.abandon()
    this.#preparer = new Preparer(this.#state, this.#quotas, options)
    return this.#preparer
  }

  /**
   * Applies the transaction `bytes[start, end)`.
   * @param contentCrc the transaction's {@link Preparer.contentCrc} if known, else −1
   * @throws JuteError when the bytes are not a valid transaction; TreeError TREE_ZXID_ORDER when its zxid is not after the last one
   */
  apply(bytes: Uint8Array, start: number, end: number, contentCrc = -1): void {
    const reader = this.#reader.reset(bytes, start, end)
    const sessionHigh = reader.readInt()
    const sessionLow = reader.readInt()
    const cxid = reader.readInt()
    const zxid = reader.readLong()
    const timeMs = reader.readLong()
    const type = reader.readInt()
    if (zxid <= this.#state.lastZxid) {
      throw new TreeError(
        'TREE_ZXID_ORDER',
        `transaction 0x${zxid.toString(16)} is out of order: 0x${this.#state.lastZxid.toString(16)} has already been applied`,
      )
    }
    const moment = { sessionHigh, sessionLow, cxid, zxid, timeMs }
    this.result.begin(type, this.outcomes.hasNotes)
    const { recorder } = this.#options
    recorder?.txnStarting(this, moment, start)
    const { control, trackers } = this.#state
    if (type === OpCode.partition) {
      this.#requirePartitionsAllowed(`transaction 0x${zxid.toString(16)}`)
      this.#applier.applyPartition(reader, zxid)
    } else {
      const shown =
        control.zxidOffset === 0 ? moment : { ...moment, zxid: zxid + control.zxidOffset }
      this.#applier.apply(type, reader, shown, contentCrc)
    }
    if (trackers !== undefined) for (const tracker of trackers) tracker.txnApplied()
    this.result.end()
    // cxid 0 skips the table: no client asks for these outcomes, and closing a session that has only read must leave no entry.
    const isOfSession = type === OpCode.closeSession || type === OpCode.createSession
    this.outcomes.record(
      isOfSession || type === OpCode.partition ? { ...moment, cxid: 0 } : moment,
      this.result,
    )
    if (type === OpCode.closeSession) this.outcomes.closed(moment)
    this.#state.lastZxid = zxid
    if (end - reader.position === txnDigestLength && type !== OpCode.error)
      this.#checkDigest(zxid, bytes, end)
    recorder?.txnApplied(type === OpCode.partition ? control.unannounced : undefined)
    if (type === OpCode.partition) control.announce()
  }

  /** Opens a snapshot of the tree's current state. Only one may be open at a time. */
  openImage(): SnapshotImage {
    if (this.storage !== undefined) return new StoredImage(this.storage.openView())
    return new SnapshotWalk(this.#state, this.outcomes)
  }

  ownerKind(node: number): OwnerKind {
    return this.#state.ownerKind(node)
  }

  acl(node: number): readonly Acl[] {
    return this.#state.acl(node)
  }

  aclById(aclId: number): readonly Acl[] {
    return this.#state.acls.get(aclId)
  }

  /** The ids of ACLs that a snapshot's nodes referred to but its table lacked. Such a node denies access until it gets a new ACL. */
  get lostAclIds(): readonly number[] {
    return this.#state.acls.lostIds
  }

  /** The bits of Perms that the ACL grants to everyone. */
  openPerms(aclId: number): number {
    return this.#state.acls.openPerms(aclId)
  }

  writeStat(node: number, bytes: Uint8Array, at: number): void {
    this.#state.nodes.writeStat(node, bytes, at, this.#state.ownerKind(node) === 'session')
  }

  /** Like {@link writeStat}, but faster. */
  setStat(node: number, view: DataView, at: number): void {
    this.#state.nodes.setStat(node, view, at, this.#state.ownerKind(node) === 'session')
  }

  writeAcl(node: number, writer: JuteWriter): void {
    this.#state.acls.writeVector(writer, this.#state.nodes.int(node, IntField.aclId))
  }

  *#reclaim(): Reclamation {
    yield* this.watches.reclaim()
    // The cache of a stored tree keeps its memory, within its own budget.
    if (this.storage === undefined) yield* this.#state.reclaim()
  }

  /** Adds /zookeeper/config, which snapshots from before ZooKeeper 3.5 lack. Reconfiguration needs it, here and on followers. */
  #complete(): void {
    const { nodes } = this.#state
    const system = nodes.findParent(configPath, 0, configPath.length)
    if (system === absent || nodes.find(configPath, 0, configPath.length) !== absent) return
    this.#createConfigNode(system)
  }

  #loadControl(): void {
    this.#state.control.load()
    if (this.#state.control.exists) this.#requirePartitionsAllowed('the loaded state')
  }

  #requirePartitionsAllowed(found: string): void {
    if (this.#options.refusesPartitions !== true) return
    throw new TreeError(
      'TREE_PARTITIONED',
      `${found} belongs to a partitioned ensemble, but this server is not partitioned. Set quorate.partitions as on the other servers. To stop partitioning, run "quorate partitions merge" first`,
    )
  }

  #createConfigNode(system: number): void {
    const config = this.#createSystemNode(system, '/zookeeper/config', readAcl)
    this.#state.nodes.setInt(config, IntField.aversion, -1)
  }

  #createSystemNode(parent: number, path: string, acl: readonly Acl[]): number {
    const state = this.#state
    const bytes = utf8Encode(path)
    const aclId = acl === openAcl ? openAclId : state.acls.intern(acl)
    const node = state.createNode(parent, bytes, 0, bytes.length, {
      zxid: 0,
      timeMs: 0,
      ownerHigh: 0,
      ownerLow: 0,
      aclId,
    })
    state.setData(node, bytes, 0, 0, -1)
    state.refreshDigest(node)
    return node
  }

  #checkDigest(zxid: Zxid, bytes: Uint8Array, end: number): void {
    const expected = { high: readInt32(bytes, end - 8), low: readInt32(bytes, end - 4) }
    if (this.#state.digest.equals(expected)) {
      this.outcomes.proveExact()
      this.#state.exactZxid = zxid
      return
    }
    if (zxid < this.#state.exactZxid) return
    this.#options.digestMismatched?.({
      zxid,
      expected: formatDigest(expected),
      found: formatDigest(this.#state.digest),
    })
  }
}
