/** Encodes the changes of transactions into the journal's open chunk. It runs for every write, and allocates nothing for a typical one. */
import type { Acl } from '@quorate/protocol/client/acl'
import { ChangeType } from '@quorate/protocol/client/change-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { statLength } from '@quorate/protocol/client/stat'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ChangeRecorder, WrittenData } from '@quorate/tree/apply/change-recorder'
import type { TxnMoment } from '@quorate/tree/apply/txn-applier'
import type { Tree } from '@quorate/tree/tree'
import { nodeTypeOf } from '@quorate/tree/node-type'
import { viewSlackBytes } from '@quorate/tree/store/view-slack'
import { viewOf } from '@quorate/tree/store/writer-view'
import { hashOf } from '../access/grant-tree.ts'
import { valuesHeadLength } from './borrowed-values.ts'
import {
  aclEntries,
  BorrowedField,
  type Chunk,
  type ChunkContent,
  chunkHeadLength,
  ChunkVersion,
  type Deletion,
  EntryField,
  type JournalMarker,
  type JournalPosition,
  type Loan,
  previousStateTag,
  trailerRest,
  ValueMark,
  writeChecksums,
  writeLoan,
} from './chunk.ts'
import { DeleteRuns } from './delete-runs.ts'
import { extendRange, noteOfRange, noteOfType } from './deleted-types.ts'
import { ReplacedNodes } from './replaced-nodes.ts'

interface OpenContent extends ChunkContent {
  readonly acls: (readonly Acl[])[]
  readonly notes: Uint8Array[]
  readonly markers: JournalMarker[]
  readonly deletions: Deletion[]
}

/** See `JournalHooks.isRecorded`. */
export type PathFilter = (tree: Tree, bytes: Uint8Array, start: number, end: number) => boolean

/** The ids of ACLs start at −1, which is the open ACL. */
const noAclId = -2
const sparesMax = 16
const bufferBytesMin = 1_024
/** Previous states would double the size of the journal under a heavy load, so they have a budget. */
const previousBytesPerSecond = 4 * 1_048_576
const hotNodeMs = 1_000
/** What a blocking read of the store takes from that budget, in addition to the value. */
const storeReadBytes = 131_072

export class ChunkWriter implements ChangeRecorder {
  content!: OpenContent
  readonly deleteRuns: DeleteRuns = new DeleteRuns()
  /** A node that was last written at or before this zxid has its previous state recorded. */
  segmentZxid: Zxid = 0
  /** Whether the current entry has added a marker or a deletion to the trailer. */
  isEntryIndexed = false
  /** While it is set, long values are added to it and not to the chunk. */
  loan: Loan | undefined
  /** The length of the longest value that later ACL changes can share. */
  sharedBytes = 0
  readonly #referredBytesMin: number
  /** The values of the chunk's ACL changes, by mzxid and path. */
  readonly #valueAtByKey = new Map<string, number>()
  #version: number = ChunkVersion.plain
  #txnStart = 0
  #logZxid: Zxid = 0
  /** A node that was last written before the latest marker may have come from another group, so this journal lacks that write. */
  #markerZxid = 0
  readonly #isRecorded: PathFilter | undefined
  readonly #aclIndexesById = new Map<number, number>()
  readonly #aclVectors: JuteWriter
  readonly #replaced = new ReplacedNodes()
  readonly #spares: JuteWriter[] = []
  #writer: JuteWriter
  /** Set from {@link beginEntry} until {@link leaveTree}. */
  #tree: Tree | undefined
  #entryAt = chunkHeadLength
  #trailerBytes = 0
  #lastAclId = noAclId
  #lastAclIndex = 0
  #timeMs = 0
  sessionHigh = 0
  sessionLow = 0
  #budgetSinceMs = -Infinity
  #budgetBytes = 0
  #typedRange: Uint8Array | undefined

  constructor(referredBytesMin: number, isRecorded: PathFilter | undefined) {
    this.#referredBytesMin = referredBytesMin
    this.#isRecorded = isRecorded
    this.#aclVectors = new JuteWriter(64)
    this.#writer = new JuteWriter(bufferBytesMin)
    this.clear(Infinity)
  }

  /** Roughly the length of the chunk. */
  get length(): number {
    return this.#entryAt + this.#trailerBytes
  }

  get timeMs(): number {
    return this.#timeMs
  }

  /** Whether the current entry has a change or a marker. */
  get hasChanges(): boolean {
    return this.#writer.position > this.#entryAt + EntryField.changes || this.isEntryIndexed
  }

  /** Starts an empty chunk. @param reusedBytesMax a larger buffer is left to the previous content */
  clear(reusedBytesMax: number): void {
    if (this.#writer.bytes.length > reusedBytesMax) this.#writer = new JuteWriter(bufferBytesMin)
    const { bytes } = this.#writer
    this.content = {
      bytes,
      view: viewOf(bytes),
      foundAt: -1,
      recycle: undefined,
      acls: [],
      notes: [],
      markers: [],
      deletions: [],
    }
    this.#entryAt = chunkHeadLength
    this.#trailerBytes = 0
    this.#lastAclId = noAclId
    this.#aclIndexesById.clear()
    this.#valueAtByKey.clear()
    this.#version = ChunkVersion.plain
    this.#typedRange = undefined
    this.sharedBytes = 0
    this.loan = undefined
    this.#aclVectors.clear()
  }

  /** Starts an empty chunk, and leaves the buffer to the previous content until that is recycled. */
  replaceBuffer(chunkBytes: number): void {
    const full = this.#writer
    const isUsual =
      (full.position >= chunkBytes || this.loan !== undefined) &&
      full.bytes.length <= 4 * chunkBytes
    if (isUsual)
      this.content.recycle = () => {
        if (this.#spares.length < sparesMax) this.#spares.push(full)
      }
    this.#writer =
      this.#spares.pop() ?? new JuteWriter(isUsual ? Math.ceil(1.125 * chunkBytes) : bufferBytesMin)
    this.clear(Infinity)
  }

  leaveTree(): void {
    this.#tree = undefined
    this.deleteRuns.leaveTree()
  }

  /** An entry that is not ended is overwritten by the next one. */
  beginEntry(
    tree: Tree,
    { sessionHigh, sessionLow, timeMs, zxid }: TxnMoment,
    txnStart: number,
  ): void {
    this.#tree ??= tree
    this.#txnStart = txnStart
    this.#logZxid = zxid
    // Until the first entry has ended, these are the values of overwritten ones.
    if (this.#entryAt === chunkHeadLength && this.#valueAtByKey.size > 0) this.#valueAtByKey.clear()
    this.#timeMs = timeMs
    this.sessionHigh = sessionHigh
    this.sessionLow = sessionLow
    this.isEntryIndexed = false
    this.#writer.position = this.#entryAt
    this.#reserve(EntryField.changes)
  }

  /** @returns the end of the entry */
  endEntry({ zxid, digestHigh, digestLow }: JournalPosition): number {
    const at = this.#entryAt
    const end = (this.#entryAt = this.#reserve(0))
    const { view } = this.content
    view.setInt32(at, end - at)
    view.setFloat64(at + EntryField.zxid, zxid)
    view.setFloat64(at + EntryField.timeMs, this.#timeMs)
    view.setInt32(at + EntryField.session, this.sessionHigh)
    view.setInt32(at + EntryField.session + 4, this.sessionLow)
    view.setInt32(at + EntryField.digest, digestHigh)
    view.setInt32(at + EntryField.digest + 4, digestLow)
    return end
  }

  dataWillChange(node: number, op: WrittenData): void {
    if (this.#isWanted(op)) this.#addPreviousState(node)
  }

  dataChanged(node: number, op: WrittenData): void {
    if (this.#isWanted(op)) this.#addWritten(ChangeType.changed, node, op)
  }

  created(node: number, op: WrittenData): void {
    this.#addWritten(ChangeType.created, node, op)
    const { znodes } = this.#tree!
    const aclId = znodes.aclId(node)
    if (aclId < 0 || this.#tree!.ownerKind(node) === 'session') return
    if (this.#replaced.hasOtherAcl(hashOf(op.bytes, op.pathStart, op.pathEnd), aclId))
      this.#indexAcl(node, znodes.czxid(node), 0)
  }

  aclChanged(node: number, aclIdBefore: number): void {
    const { znodes } = this.#tree!
    this.#setType(this.#reserve(5), ChangeType.acl, node)
    this.#writer.writeInt(this.#aclIndexOf(aclIdBefore))
    this.#writer.writeBuffer(znodes.pathCopy(node))
    if (!this.#sharesValueOf(node)) znodes.writeData(node, this.#writer)
    this.#addStat(node)
  }

  willDelete(node: number, bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    const tree = this.#tree!
    const { znodes } = tree
    if (this.#isRecorded?.(tree, bytes, start, end) === false) return
    const kind = tree.ownerKind(node)
    if (kind !== 'session') {
      this.deleteRuns.add(tree, this, node, bytes, start, end, zxid)
      this.#replaced.deleted(hashOf(bytes, start, end), znodes.aclId(node))
    }
    if (this.#typedRange === undefined) this.addNote((this.#typedRange = noteOfRange(zxid)))
    extendRange(this.#typedRange, zxid)
    if (kind === 'container' || kind === 'ttl')
      this.addNote(noteOfType(znodes.czxid(node), znodes.pathText(node), nodeTypeOf(tree, node)))
    this.#addPreviousState(node)
    const at = this.#reserve(17 + znodes.pathLength(node) + statLength)
    const { content } = this
    this.#setType(at, ChangeType.deleted, node)
    content.view.setInt32(at + 5, this.#parentAclIndexOf(node))
    const valueAt = znodes.setPathField(node, content, at + 9)
    content.view.setInt32(valueAt, -1)
    tree.setStat(node, content.view, valueAt + 4)
    if (znodes.aversion(node) !== 0) this.#indexAcl(node, zxid, znodes.czxid(node))
  }

  #indexAcl(node: number, zxid: Zxid, czxid: Zxid): void {
    const { znodes } = this.#tree!
    const acl = this.#aclIndexOf(znodes.aclId(node))
    this.content.deletions.push({ zxid, czxid, path: znodes.pathText(node), acl })
    this.#trailerBytes += znodes.pathLength(node)
    this.isEntryIndexed = true
  }

  addMarker(position: JournalPosition, text: string): void {
    this.content.markers.push({ position: { ...position }, timeMs: this.#timeMs, text })
    this.#trailerBytes += text.length
    this.#markerZxid = position.zxid
    this.isEntryIndexed = true
  }

  addNote(note: Uint8Array): void {
    this.content.notes.push(note)
    this.#trailerBytes += note.length
  }

  /** The whole chunk as a view, valid until the next entry begins. It completes the head. */
  encode(head: Chunk): Uint8Array {
    const writer = this.#writer
    writer.position = head.entriesEnd
    writer.writeInt(this.content.acls.length)
    writer.writeBytes(this.#aclVectors.written())
    trailerRest.encode(writer, this.content)
    head.version = head.loan?.valuesLength ? ChunkVersion.borrowsValues : this.#version
    if (head.version === ChunkVersion.borrowsValues) writeLoan(writer, head.loan!)
    head.length = this.#reserve(0)
    writeChecksums(writer.bytes, head)
    return writer.written()
  }

  /** Refers to the value of an earlier ACL change of the node, if the chunk has one. If not, the value must be written next. */
  #sharesValueOf(node: number): boolean {
    const { znodes } = this.#tree!
    if (znodes.dataLength(node) < this.#referredBytesMin) return false
    const key = `${znodes.mzxid(node)}${znodes.pathText(node)}`
    // The values of quotas and of the membership change without their mzxid.
    if (key.includes('/zookeeper/')) return false
    const valueAt = this.#valueAtByKey.get(key)
    if (valueAt === undefined) {
      this.#valueAtByKey.set(key, this.#writer.position)
      this.sharedBytes = Math.max(this.sharedBytes, znodes.dataLength(node))
      return false
    }
    this.#version = ChunkVersion.sharesValues
    this.#writer.writeInt(ValueMark.shared)
    this.#writer.writeInt(valueAt)
    return true
  }

  #isWanted({ type, bytes, pathStart, pathEnd }: WrittenData): boolean {
    if (type !== OpCode.reconfig) return true
    return this.#isRecorded?.(this.#tree!, bytes, pathStart, pathEnd) !== false
  }

  #setType(at: number, type: number, node: number): void {
    const { view } = this.content
    view.setUint8(at, type)
    view.setInt32(at + 1, this.#aclIndexOf(this.#tree!.znodes.aclId(node)))
  }

  #parentAclIndexOf(node: number): number {
    const { znodes } = this.#tree!
    return this.#aclIndexOf(znodes.aclId(znodes.parent(node)))
  }

  /**
   * A transaction has the path and the data next to each other, each with its length. Copying a whole array is much faster than copying
   * a part of it. So if the rest of the transaction falls on fields of the entry that are written later, it is copied too.
   */
  #addWritten(
    type: number,
    node: number,
    { bytes, pathStart, pathEnd, dataEnd }: WrittenData,
  ): void {
    const start = pathStart - 4
    const valueLength = dataEnd - pathEnd - 4
    const isBorrowed = this.loan !== undefined && valueLength >= this.#referredBytesMin
    const end = isBorrowed ? pathEnd + BorrowedField.end : Math.max(pathEnd + 4, dataEnd)
    const isFirst = this.#writer.position === this.#entryAt + EntryField.changes
    const typeLength = type === ChangeType.changed ? 5 : 9
    const at = this.#reserve(typeLength + end - start + statLength)
    const pathAt = at + typeLength
    const { bytes: target, view } = this.content
    if (isBorrowed) {
      copyBytes(bytes, start, pathEnd, target, pathAt)
      this.#setBorrowed(pathAt + pathEnd - start, valueLength, start - this.#txnStart)
    } else if (isFirst && start <= EntryField.changes && bytes.length - end <= statLength)
      target.set(bytes, pathAt - start)
    else copyBytes(bytes, start, end, target, pathAt)
    this.#setType(at, type, node)
    if (type === ChangeType.created) view.setInt32(at + 5, this.#parentAclIndexOf(node))
    this.#tree!.setStat(node, view, pathAt + end - start)
  }

  #setBorrowed(at: number, length: number, pathAtInTxn: number): void {
    const { view } = this.content
    const start = Math.max(this.loan!.valuesLength, valuesHeadLength)
    this.loan!.valuesLength = start + length
    view.setInt32(at, ValueMark.borrowed)
    view.setInt32(at + BorrowedField.start, start)
    view.setInt32(at + BorrowedField.length, length)
    view.setInt32(at + BorrowedField.pathAtInTxn, pathAtInTxn)
    view.setFloat64(at + BorrowedField.zxid, this.#logZxid)
  }

  #addStat(node: number): void {
    const at = this.#reserve(statLength)
    this.#tree!.setStat(node, this.content.view, at)
  }

  #addPreviousState(node: number): void {
    const { znodes } = this.#tree!
    if (znodes.mzxid(node) > Math.max(this.segmentZxid, this.#markerZxid)) return
    // Under a heavy load, segments are so short that these would be a large part of them.
    const isHot = this.loan !== undefined && this.#timeMs - znodes.mtime(node) < hotNodeMs
    if (isHot && znodes.dataLength(node) >= this.#referredBytesMin) return
    if (!this.#takeBudget(node)) return
    const at = this.#reserve(5 + Math.max(0, znodes.dataLength(node)) + statLength)
    const { content } = this
    content.view.setUint8(at, previousStateTag)
    this.#tree!.setStat(node, content.view, znodes.setDataField(node, content, at + 1))
  }

  #takeBudget(node: number): boolean {
    const { znodes, storage } = this.#tree!
    if (Math.abs(this.#timeMs - this.#budgetSinceMs) >= 1_000) {
      this.#budgetSinceMs = this.#timeMs
      this.#budgetBytes = previousBytesPerSecond
    }
    if (this.#budgetBytes <= 0) return false
    const readBytes = storage?.dataIsCached(node) === false ? storeReadBytes : 0
    this.#budgetBytes -= statLength + znodes.dataLength(node) + readBytes
    return true
  }

  #aclIndexOf(aclId: number): number {
    if (aclId !== this.#lastAclId) {
      this.#lastAclIndex = this.#aclIndexesById.get(aclId) ?? this.#addAcl(aclId)
      this.#lastAclId = aclId
    }
    return this.#lastAclIndex
  }

  #addAcl(aclId: number): number {
    const acl = this.#tree!.aclById(aclId)
    const index = this.content.acls.push(acl) - 1
    const before = this.#aclVectors.position
    aclEntries.encode(this.#aclVectors, acl)
    this.#trailerBytes += this.#aclVectors.position - before
    this.#aclIndexesById.set(aclId, index)
    return index
  }

  /** Also makes the content follow the writer to a larger buffer. */
  #reserve(length: number): number {
    const at = this.#writer.reserve(length + viewSlackBytes)
    this.#writer.position -= viewSlackBytes
    const { bytes } = this.#writer
    if (bytes !== this.content.bytes) {
      this.content.bytes = bytes
      this.content.view = viewOf(bytes)
    }
    return at
  }
}
