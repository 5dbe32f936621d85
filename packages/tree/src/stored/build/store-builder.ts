/**
 * Loads a snapshot into a new, empty store, without a tree and with bounded memory.
 *
 * 1. The caller calls {@link StoreBuilder.drain} after each slice of the snapshot and waits for it, and once more after `finish`.
 * 2. The store holds a complete, durable tree only when that last drain has succeeded.
 * 3. A tree opened on the store equals the tree that `Tree.loader()` builds from the same snapshot.
 */
import { type Acl, readAcl } from '@quorate/protocol/client/acl'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { assertInvariant, InvariantError } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
  type Zxid,
} from '@quorate/protocol/txn/zxid'
import { AclTable } from '../../acl/acl-table.ts'
import { type KeptOutcome, OutcomeTable } from '../../outcomes/outcome-table.ts'
import type { OutcomeBounds } from '../../outcomes/outcome-walk.ts'
import { configPath } from '../../prepare/reserved-paths.ts'
import { quotaNodeKind } from '../../quota/quota.ts'
import { QuotaManager } from '../../quota/quota-manager.ts'
import { SessionEnds } from '../../sessions/session-ends.ts'
import { IssuedSessions } from '../../sessions/issued-sessions.ts'
import type { TreeLoader } from '../../snapshot/snapshot-image.ts'
import { DigestSum, isBelowSystemRoot, NodeDigester } from '../../store/node-digest.ts'
import { ownerKind } from '../../store/node-owner.ts'
import { TreeError } from '../../tree-error.ts'
import { type FrozenChanges, TreeStorage } from '../cache/tree-storage.ts'
import { depthOf, rootPath } from '../format/keys.ts'
import {
  blankRecord,
  type MutableNodeRecord,
  putNode,
  readNode,
  readPersistedStat,
} from '../format/node-record.ts'
import { decodeOwned, putOwned, ttlRange } from '../format/owner-index.ts'
import { addCount, emptyStoredCounts, type HeadState, StoredHead } from '../format/stored-head.ts'
import { scanAll } from '../ports/key-order.ts'
import { type KeyValueStore, type StoreDone, WriteBatch } from '../ports/key-value-store.ts'
import { missingParent, totalSubtrees } from './subtree-totals.ts'

export interface StoreBuilderOptions {
  readonly extendedTypesEnabled: boolean
  /** How many nodes one step after `finish` reads. Default: 2,048. */
  readonly pageNodes?: number | undefined
}

type Step = WriteBatch | FrozenChanges

const slash = rootPath[0]!
const systemPath = configPath.subarray(0, configPath.lastIndexOf(slash))

export class StoreBuilder implements TreeLoader {
  readonly #store: KeyValueStore
  readonly #options: StoreBuilderOptions
  readonly #pageNodes: number
  readonly #state: HeadState
  readonly #counts = emptyStoredCounts()
  readonly #outcomes = new OutcomeTable()
  readonly #head: StoredHead
  readonly #digester: NodeDigester
  readonly #issuedSessions = new IssuedSessions()
  readonly #node = blankRecord()
  #batch = new WriteBatch()
  #depthMax = 0
  #hasSystemNode = false
  #hasConfigNode = false
  #hasQuotas = false
  #outcomeBounds: OutcomeBounds | undefined
  /** The batches that complete the store; set by `finish`. */
  #completion: Generator<Step, Step> | undefined
  #isComplete = false

  constructor(store: KeyValueStore, options: StoreBuilderOptions) {
    this.#store = store
    this.#options = options
    this.#pageNodes = options.pageNodes ?? 2_048
    this.#digester = new NodeDigester()
    this.#state = {
      acls: new AclTable(),
      timeoutMsBySession: new Map(),
      sessionEnds: new SessionEnds(),
      closedOwners: new Set(),
      digest: new DigestSum(),
      extendedTypesEnabled: options.extendedTypesEnabled,
      lastZxid: 0,
      exactZxid: 0,
    }
    this.#head = new StoredHead(this.#state, this.#counts, this.#outcomes)
  }

  /** The digest of the nodes added so far. */
  get digest(): DigestSum {
    return this.#state.digest
  }

  get nodeCount(): number {
    return this.#counts.nodeCount
  }

  /** What the next {@link drain} has to write. */
  get pendingBytes(): number {
    return this.#batch.bytes
  }

  addSession(id: SessionId, timeoutMs: number): void {
    this.#state.timeoutMsBySession.set(id, timeoutMs)
    this.#mention(sessionIdHigh(id), sessionIdLow(id))
  }

  addAcl(aclId: number, acl: readonly Acl[]): void {
    this.#state.acls.load(aclId, acl)
  }

  addNode(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    dataStart: number,
    dataEnd: number,
    aclId: number,
    statAt: number,
  ): void {
    const path = this.#checkedPath(bytes.subarray(pathStart, pathEnd))
    const { acls } = this.#state
    if (!acls.has(aclId) && !acls.loadLost(aclId))
      throw new TreeError(
        'TREE_CORRUPT',
        `the node ${text(path)} refers to the invalid ACL id ${aclId}`,
      )
    const node = this.#node
    readPersistedStat(bytes, statAt, node)
    node.path = path
    node.aclId = aclId
    node.dataLength = dataStart < 0 ? -1 : dataEnd - dataStart
    node.data = dataStart < 0 ? bytes.subarray(0, 0) : bytes.subarray(dataStart, dataEnd)
    this.#put(node, node.data)
  }

  loadOutcomes(bounds: OutcomeBounds, entries: Iterable<KeptOutcome>): void {
    this.#outcomeBounds = bounds
    for (const entry of entries) {
      this.#outcomes.restore(entry)
      this.#mention(entry.sessionHigh, entry.sessionLow)
    }
  }

  finish(zxid: Zxid, writtenUntil: Zxid = Infinity): void {
    if (this.nodeCount === 0) throw new TreeError('TREE_CORRUPT', 'the snapshot contains no nodes')
    if (this.#hasSystemNode && !this.#hasConfigNode) this.#addConfigNode()
    this.#state.lastZxid = zxid
    this.#state.exactZxid = writtenUntil
    if (this.#outcomeBounds === undefined) this.#outcomes.beginWithout(zxid)
    else this.#outcomes.beginWith(this.#outcomeBounds, zxid)
    this.#completion = this.#complete()
  }

  /**
   * Writes what was added. After `finish` it also completes the store, in bounded steps that each wait for a write. Nothing may be
   * added until `done`, which may be called before this returns.
   * @param done receives the store's errors, and TREE_CORRUPT for a duplicate node or a missing parent. The store is then useless.
   */
  drain(done: StoreDone): void {
    // A loop, because a store that completes at once would otherwise overflow the stack.
    for (let isStepping = true; isStepping;) {
      isStepping = false
      let step: Step | undefined
      try {
        step = this.#nextStep()
      } catch (error) {
        if (error instanceof InvariantError || !(error instanceof Error)) throw error
        return done(error)
      }
      if (step === undefined) return done()
      let hasReturned = false
      this.#write(step, (error) => {
        if (error !== undefined) done(error)
        else if (hasReturned) this.drain(done)
        else isStepping = true
      })
      hasReturned = true
    }
  }

  #write(step: Step, done: StoreDone): void {
    const options = { isDurable: this.#isComplete }
    if (step instanceof WriteBatch) this.#store.write(step, options, done)
    else step.write(options, done)
  }

  #nextStep(): Step | undefined {
    const batch = this.#batch
    if (batch.count > 0) {
      this.#batch = new WriteBatch()
      return batch
    }
    if (this.#completion === undefined || this.#isComplete) return undefined
    const next = this.#completion.next()
    assertInvariant(next.value !== undefined, 'a failed builder is not used again')
    this.#isComplete = next.done === true
    return next.value
  }

  *#complete(): Generator<Step, Step> {
    const count = yield* totalSubtrees(this.#store, this.#depthMax, this.#pageNodes)
    if (count !== this.nodeCount)
      throw new TreeError(
        'TREE_CORRUPT',
        `a node appears twice: only ${count} of ${this.nodeCount} paths are distinct`,
      )
    if (!this.#issuedSessions.isEmpty) yield* this.#markEphemerals()
    const batch = new WriteBatch()
    this.#head.write(batch)
    if (!this.#hasQuotas) return batch
    yield batch
    return this.#recountQuotas()
  }

  /** Recounts quota usage, because the values in a snapshot's stats nodes may be out of date. */
  #recountQuotas(): FrozenChanges {
    const storage = new TreeStorage(
      { store: this.#store, cacheBytes: 0 },
      this.#options,
      new OutcomeTable(),
    )
    new QuotaManager(storage.state).rebuild()
    return storage.freeze()
  }

  /** Reclassifies the nodes that were loaded as TTL nodes but belong to a session that has ended. */
  *#markEphemerals(): Generator<WriteBatch, void> {
    let batch = new WriteBatch()
    let scanned = 0
    for (const entry of scanAll(this.#store, ttlRange)) {
      const { path, ownerHigh, ownerLow, isEphemeral } = decodeOwned(entry)
      if (!isEphemeral && this.#issuedSessions.has(ownerHigh, ownerLow)) {
        const node = { ...readNode(this.#store, path)!, isEphemeral: true }
        const owner = sessionIdOf(ownerHigh, ownerLow)
        putNode(batch, node, false)
        putOwned(batch, node)
        this.#counts.ttlCount--
        addCount(this.#counts.ephemeralsBySession, owner, 1)
        this.#state.closedOwners.add(owner)
      }
      if (++scanned % this.#pageNodes !== 0) continue
      yield batch
      batch = new WriteBatch()
    }
    yield batch
  }

  #put(node: MutableNodeRecord, data: Uint8Array): void {
    const { path } = node
    const digester = this.#digester
    const counts = this.#counts
    node.subtreeBytes = data.length
    node.contentCrc = digester.contentCrc(
      digester.pathCrc(path, 0, path.length),
      data,
      0,
      data.length,
    )
    if (!isBelowSystemRoot(path, 0, path.length))
      this.#state.digest.add(digester.digest(node.contentCrc, node))
    this.#registerOwner(node)
    putNode(this.#batch, node, false)
    counts.nodeCount++
    counts.contentBytes += path.length + data.length
    addCount(counts.nodesByAcl, node.aclId, 1)
    this.#depthMax = Math.max(this.#depthMax, depthOf(path))
    this.#hasQuotas ||= quotaNodeKind(path, 0, path.length) === 'limits'
    this.#hasSystemNode ||= bytesEqual(path, systemPath)
    this.#hasConfigNode ||= bytesEqual(path, configPath)
  }

  #registerOwner(node: MutableNodeRecord): void {
    const { extendedTypesEnabled, timeoutMsBySession } = this.#state
    // As if extended types were enabled, so that the stored flag does not depend on the setting.
    const kind = ownerKind(node.ownerHigh, node.ownerLow, true)
    node.isEphemeral = false
    if (kind === 'none') return
    const owner = sessionIdOf(node.ownerHigh, node.ownerLow)
    // A snapshot lists its sessions before its nodes.
    node.isEphemeral = kind === 'session' || (kind === 'ttl' && timeoutMsBySession.has(owner))
    if (kind === 'container') this.#counts.containerCount++
    else if (extendedTypesEnabled && !node.isEphemeral) this.#counts.ttlCount++
    else addCount(this.#counts.ephemeralsBySession, owner, 1)
    putOwned(this.#batch, node)
  }

  /** A snapshot from before ZooKeeper 3.5 has no node for the membership. */
  #addConfigNode(): void {
    const aclId = this.#state.acls.intern(readAcl)
    const node = { ...blankRecord(), path: configPath, aclId, aversion: -1, dataLength: 0 }
    this.#put(node, new Uint8Array(0))
  }

  #mention(sessionHigh: number, sessionLow: number): void {
    if (ownerKind(sessionHigh, sessionLow, this.#state.extendedTypesEnabled) === 'ttl')
      this.#issuedSessions.add(sessionHigh, sessionLow)
  }

  #checkedPath(path: Uint8Array): Uint8Array {
    if (this.nodeCount === 0) {
      if (path.length === 0) return rootPath
      throw new TreeError(
        'TREE_CORRUPT',
        `the first node is ${text(path)}; the root, with an empty path, must come first`,
      )
    }
    if (path.length < 2 || path[0] !== slash || path[1] === slash) throw missingParent(path)
    return path
  }
}

function text(path: Uint8Array): string {
  return `"${utf8Decode(path, 0, path.length)}"`
}
