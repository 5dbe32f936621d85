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
import { absent, IntField, rootNode } from '../store/node-store.ts'
import type { OutcomeTable } from '../outcomes/outcome-table.ts'
import type { OutcomeImage } from '../outcomes/outcome-walk.ts'
import type { DigestHalves, SnapshotImage } from './snapshot-image.ts'
import type { ChangeListener, TreeState } from '../store/tree-state.ts'
import { setLong, WriterView } from '../store/writer-view.ts'
import { persistedStatLength } from '../stored/format/node-record.ts'

/** The initial size of the buffer for nodes that are serialised early. It suffices for a small or quiet tree, and grows as needed. */
const aheadBytesMin = 4_096
/** One transaction can delete most of a tree. A single buffer for those nodes would double as it grows, and be copied as a whole. */
const blockBytes = 2 * 1_048_576
/** A smaller value has few whole pages. */
const discardedBytesMin = 16_384
/** The lengths of a node's path and data, its ACL's id and its stat. */
const fixedNodeBytes = 16 + persistedStatLength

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
  readonly #out = new WriterView()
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
    if (this.#isWritten(node)) return
    const { nodes } = this.#state
    const unwritten: number[] = []
    for (let at = node; at !== absent && !this.#isWritten(at); at = nodes.int(at, IntField.parent))
      unwritten.push(at)
    while (unwritten.length > 0) this.#writeOnce(this.#ahead, unwritten.pop()!)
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
    if (this.#isWritten(node)) return
    nodes.setInt(node, IntField.writtenTo, this.#number)
    this.#unwrittenCount--
    assertInvariant(
      node === rootNode || this.#isWritten(nodes.int(node, IntField.parent)) || !this.#isWalking,
      'a snapshot contains a node after its parent',
      node,
    )
    // The root's path is empty in a snapshot.
    const skipped = node === rootNode ? 1 : 0
    const pathLength = nodes.int(node, IntField.pathLength) - skipped
    const dataLength = Math.max(0, nodes.int(node, IntField.dataLength))
    const out = this.#out
    const start = out.reserve(writer, pathLength + dataLength + fixedNodeBytes)
    const aclAt = nodes.setDataField(node, out, nodes.setPathField(node, skipped, out, start))
    setLong(out.view, aclAt, nodes.int(node, IntField.aclId))
    nodes.setPersistedStat(node, out.view, aclAt + 8)
  }

  #isWritten(node: number): boolean {
    return this.#state.nodes.int(node, IntField.writtenTo) === this.#number
  }
}
