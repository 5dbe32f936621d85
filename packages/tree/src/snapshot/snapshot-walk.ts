/**
 * Serialises a tree as it was at one moment, in slices, while the tree keeps changing.
 *
 * 1. Each node that existed when the walk began is written exactly once, in the state that it had then.
 * 2. A node is written after its parent.
 * 3. A tree has at most one walk at a time.
 *
 * The walk visits the tree in pre-order. A node that is about to change before the walk reaches it is written ahead, after its unwritten
 * ancestors. Nodes created later carry the walk's number and are skipped. No copy of the tree and no old versions are kept, and a change
 * costs at most one early write per node.
 */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { absent, IntField, LongField, type NodeStore, rootNode } from '../store/node-store.ts'
import type { OutcomeTable } from '../outcomes/outcome-table.ts'
import type { OutcomeImage } from '../outcomes/outcome-walk.ts'
import type { DigestHalves, SnapshotImage } from './snapshot-image.ts'
import type { ChangeListener, TreeState } from '../store/tree-state.ts'

/** The initial size of the buffer for nodes that are serialised early. It suffices for a small or quiet tree, and grows as needed. */
const aheadBytesMin = 4_096
/** One transaction can delete most of a tree. A single buffer for those nodes would double as it grows, and be copied as a whole. */
const blockBytes = 2 * 1_048_576
/** A smaller value has few whole pages. */
const discardedBytesMin = 16_384

export class SnapshotWalk implements SnapshotImage, ChangeListener {
  readonly zxid: Zxid
  readonly digest: DigestHalves
  readonly outcomes: OutcomeImage
  readonly #state: TreeState
  readonly #number: number
  /** Bytes that `writeNext` has not yet returned: the start of the snapshot, and nodes serialised early because they changed. */
  readonly #ahead: JuteWriter
  /** What has overflowed from `#ahead`, and precedes it. */
  readonly #blocks: Uint8Array[] = []
  /** The node that comes next in pre-order. */
  #cursor: number = rootNode
  #unwrittenCount: number
  #isWalking = true
  #isClosed = false

  constructor(state: TreeState, outcomes: OutcomeTable) {
    assertInvariant(state.walk === undefined, 'a tree has at most one open snapshot')
    this.#state = state
    this.#unwrittenCount = state.nodes.count
    this.#number = ++state.walkNumber
    this.#ahead = new JuteWriter(aheadBytesMin)
    this.zxid = state.lastZxid
    this.digest = { high: state.digest.high, low: state.digest.low }
    this.outcomes = outcomes.openImage()
    state.walk = this
    state.acls.hold()
    this.#writeHead()
  }

  writeNext(writer: JuteWriter, lengthTarget: number): boolean {
    const block = this.#blocks.shift()
    if (block !== undefined) {
      writer.writeBytes(block)
      threadHooks.discard(block)
      return true
    }
    const start = writer.position
    const ahead = this.#ahead.written()
    writer.writeBytes(ahead, 0, ahead.length)
    this.#ahead.clear()
    while (this.#cursor !== absent && writer.position - start < lengthTarget) {
      const node = this.#cursor
      this.#cursor = this.#state.nodes.next(node, rootNode)
      this.#writeOnce(writer, node)
    }
    if (this.#cursor !== absent) return true
    assertInvariant(
      this.#unwrittenCount === 0 || !this.#isWalking,
      'a snapshot contains each node of its moment exactly once',
      this.#unwrittenCount,
    )
    writer.writeString('/')
    this.#endWalk()
    return false
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#endWalk()
    this.outcomes.close()
  }

  /** Called by the tree before `node` changes. Not recursive: a client can make a tree deeper than the stack. */
  writeAhead(node: number): void {
    const { nodes } = this.#state
    const unwritten: number[] = []
    for (
      let at = node;
      at !== absent && nodes.int(at, IntField.writtenTo) !== this.#number;
      at = nodes.int(at, IntField.parent)
    )
      unwritten.push(at)
    for (const at of unwritten.toReversed()) this.#writeOnce(this.#ahead, at)
    if (this.#ahead.position < blockBytes) return
    this.#blocks.push(this.#ahead.copy())
    this.#ahead.clear()
  }

  /** Called by the tree before `node`, which has no children, goes away. Its value is lost, which pays for the copy in `#ahead`. */
  stepPast(node: number): void {
    const { nodes } = this.#state
    if (this.#cursor === node) this.#cursor = nodes.next(node, rootNode)
    const length = nodes.int(node, IntField.dataLength)
    if (length < discardedBytesMin) return
    const at = nodes.dataOffset(node)
    threadHooks.discard(nodes.dataChunk(node).subarray(at, at + length))
  }

  renumbered(from: number, to: number): void {
    if (this.#cursor === from) this.#cursor = to
  }

  #endWalk(): void {
    if (!this.#isWalking) return
    this.#isWalking = false
    this.#state.walk = undefined
    this.#state.acls.releaseHold()
  }

  #writeHead(): void {
    const { timeoutMsBySession, acls } = this.#state
    const head = this.#ahead
    head.writeInt(timeoutMsBySession.size)
    for (const [session, timeoutMs] of timeoutMsBySession) {
      head.writeSessionId(session)
      head.writeInt(timeoutMs)
    }
    acls.writeTo(head)
  }

  #writeOnce(writer: JuteWriter, node: number): void {
    const { nodes } = this.#state
    if (nodes.int(node, IntField.writtenTo) === this.#number) return
    nodes.setInt(node, IntField.writtenTo, this.#number)
    this.#unwrittenCount--
    if (node === rootNode) writer.writeInt(0)
    else {
      const parent = nodes.int(node, IntField.parent)
      assertInvariant(
        nodes.int(parent, IntField.writtenTo) === this.#number || !this.#isWalking,
        'a snapshot contains a node after its parent',
        node,
      )
      const at = nodes.pathOffset(node)
      writer.writeSpan(nodes.pathChunk(node), at, at + nodes.int(node, IntField.pathLength))
    }
    const length = nodes.int(node, IntField.dataLength)
    if (length < 0) writer.writeInt(-1)
    else {
      const at = nodes.dataOffset(node)
      writer.writeSpan(nodes.dataChunk(node), at, at + length)
    }
    writer.writeLong(nodes.int(node, IntField.aclId))
    writePersistedStat(nodes, node, writer)
  }
}

/** Appends the 60 bytes of a StatPersisted. */
export function writePersistedStat(nodes: NodeStore, node: number, writer: JuteWriter): void {
  writer.writeLong(nodes.long(node, LongField.czxid))
  writer.writeLong(nodes.long(node, LongField.mzxid))
  writer.writeLong(nodes.long(node, LongField.ctime))
  writer.writeLong(nodes.long(node, LongField.mtime))
  writer.writeInt(nodes.int(node, IntField.version))
  writer.writeInt(nodes.int(node, IntField.cversion))
  writer.writeInt(nodes.int(node, IntField.aversion))
  writer.writeHalves(nodes.int(node, IntField.ownerHigh), nodes.int(node, IntField.ownerLow))
  writer.writeLong(nodes.long(node, LongField.pzxid))
}
