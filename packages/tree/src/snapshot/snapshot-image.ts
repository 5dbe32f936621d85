/**
 * The interfaces that write a tree to a snapshot and load it from one. The log package owns the file format (header, seals, compression),
 * and the tree owns the content.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { KeptOutcome } from '../outcomes/outcome-table.ts'
import type { OutcomeBounds, OutcomeImage } from '../outcomes/outcome-walk.ts'

/** A tree's digest: 64 bits in two halves, each a signed 32-bit number. */
export interface DigestHalves {
  readonly high: number
  readonly low: number
}

/**
 * The tree exactly as it was at {@link zxid}, written out in slices while the tree goes on changing. One image of a tree may
 * be open at a time.
 *
 * The bytes are the sessions, the ACL table, the nodes (every parent before its children, the root first with the path "")
 * and the closing "/": the stream of a SNAP, and the middle of a snapshot file.
 */
export interface SnapshotImage {
  readonly zxid: Zxid
  readonly digest: DigestHalves
  /** The outcome table, which is not part of Apache ZooKeeper's format. Readable until {@link close}; undefined if there is none. */
  readonly outcomes: OutcomeImage | undefined
  /** The zxid that the tree has reached by now. A snapshot is written more slowly while it changes. */
  readonly treeZxid?: Zxid
  /** Whether someone is waiting to open the next image. A snapshot is then written at full speed. */
  readonly isAwaited?: boolean
  /**
   * Appends the next part, of roughly `lengthTarget` bytes (one node may exceed it), to `writer`. Returns whether there is more. Before a
   * node changes between two calls, the tree saves its old state in the snapshot's buffer.
   */
  writeNext(writer: JuteWriter, lengthTarget: number): boolean
  /** Ends the snapshot, so that the tree stops saving the old state of the nodes that change. */
  close(): void
}

/** Receives the contents of a snapshot, in order. Created by `Tree.loader()`, and used once on an empty tree. */
export interface TreeLoader {
  addSession(id: SessionId, timeoutMs: number): void
  addAcl(aclId: number, acl: readonly Acl[]): void
  /**
   * @param bytes holds path, data and stat; they are copied
   * @param dataStart −1 for null data
   * @param aclId the ACL's id; −1 is the open ACL, and a node whose id was not added is open to nobody
   * @param statAt where the 60 bytes of the StatPersisted start
   */
  addNode(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    dataStart: number,
    dataEnd: number,
    aclId: number,
    statAt: number,
  ): void
  /**
   * Called after the nodes, unless the snapshot has no outcomes.
   * @param entries in zxid order within each session; must be iterated once, during the call
   */
  loadOutcomes?(bounds: OutcomeBounds, entries: Iterable<KeptOutcome>): void
  /**
   * Called after everything was added. The tree is then at `zxid`.
   * @param writtenUntil if later than `zxid`, the snapshot is fuzzy and may have effects of transactions up to this one. Undefined if
   *   unknown, as for a snapshot sent by an Apache ZooKeeper leader.
   * @throws TreeError TREE_CORRUPT when there is no node
   */
  finish(zxid: Zxid, writtenUntil?: Zxid): void
}
