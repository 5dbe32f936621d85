/** Encodes a `ChangePage` by copying spans of the journal and of the tree. Its buffers are reused for every page. */
import {
  ChangeFlag,
  changePage,
  ChangePageFlag,
  ChangeStatus,
  ChangeType,
} from '@quorate/protocol/client/change-records'
import { statLength } from '@quorate/protocol/client/stat'
import { writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { JournalPosition } from '../../change-journal/chunk.ts'
import type { JournalReader } from '../../change-journal/journal-reader.ts'
import { type Cursor, cursorLength, type Listing, readCursor, writeCursor } from './cursor.ts'
import type { StreamSignatures } from './stream-signatures.ts'

export class PageWriter {
  count = 0
  readonly #changes: JuteWriter
  readonly #page: JuteWriter
  #lastChangeAt = 0
  #lastCursorAt = 0
  #firstCursorAt = 0
  #firstCursorEnd = 0

  constructor() {
    this.#changes = new JuteWriter(0)
    this.#page = new JuteWriter(0)
  }

  get lengthBytes(): number {
    return this.#changes.position
  }

  clear(): void {
    this.count = 0
    this.#changes.clear()
  }

  /** {@link addCursor} must follow. @param flags a `Visibility` */
  addChange(change: JournalReader, flags: number): void {
    const isReadable = flags === 0
    const { bytes, pathStart, statAt } = change
    this.#begin(change.type, flags, change.zxid)
    const isWhole = isReadable && change.isContiguous
    this.#changes.writeBytes(bytes, pathStart - 4, isWhole ? statAt + statLength : change.pathEnd)
    if (isWhole) return
    if (!isReadable) return writeUnreadable(this.#changes)
    assertInvariant(
      change.valueEnd <= change.valueBytes.length,
      'a borrowed value is read before it is sent',
      change.zxid,
    )
    this.#changes.writeSpan(change.valueBytes, change.valueStart, change.valueEnd)
    this.#changes.writeBytes(bytes, statAt, statAt + statLength)
  }

  /**
   * Adds an entry of a listing. {@link addCursor} must follow.
   * @param node undefined if the reader may not read it
   */
  addExisting(tree: Tree, path: Uint8Array, node: number | undefined, zxid: Zxid): void {
    const out = this.#changes
    const flags = ChangeFlag.endsTransaction | (node === undefined ? ChangeFlag.unreadable : 0)
    this.#begin(ChangeType.existing, flags, zxid)
    out.writeBuffer(path)
    if (node === undefined) writeUnreadable(out)
    else writeNode(tree, node, out)
  }

  addCursor(position: JournalPosition, index: number, listing: Listing | undefined): void {
    this.#lastCursorAt = addCursor(this.#changes, position, index, listing)
    if (this.count > 1) return
    this.#firstCursorAt = this.#lastCursorAt
    this.#firstCursorEnd = this.#changes.position
  }

  /** The last change ends its transaction. Its cursor then names the position after it, and stays valid when the entry is dropped. */
  endTransaction(position: JournalPosition): void {
    const { bytes } = this.#changes
    bytes[this.#lastChangeAt + 1]! |= ChangeFlag.endsTransaction
    writeCursor(bytes, this.#lastCursorAt, position, 0, undefined)
  }

  /**
   * @param signatures undefined for unsigned cursors
   * @returns a view, valid until the next page is finished
   */
  finish(flags: number, cursor: Cursor, signatures: StreamSignatures | undefined): Uint8Array {
    const out = this.#page.clear()
    out.writeByte(ChangeStatus.ok)
    out.writeByte(flags)
    out.writeLong(cursor.zxid)
    addCursor(out, cursor, cursor.index, cursor.listing, signatures?.headOf(cursor))
    if (signatures === undefined || this.count === 0) out.writeInt(0)
    else out.writeBuffer(signatures.prefixFrom(this.#firstCursor()))
    out.writeInt(this.count)
    out.writeBytes(this.#changes.bytes, 0, this.#changes.position)
    return out.written()
  }

  #firstCursor(): Cursor {
    return readCursor(this.#changes.bytes.subarray(this.#firstCursorAt, this.#firstCursorEnd))!
  }

  #begin(type: number, flags: number, zxid: Zxid): void {
    const at = (this.#lastChangeAt = this.#changes.reserve(10))
    const { bytes } = this.#changes
    bytes[at] = type
    bytes[at + 1] = flags
    writeLong(bytes, at + 2, zxid)
    this.count++
  }
}

/** A page without changes and without a cursor. */
export function emptyPage(status: number, flags = 0): Uint8Array {
  const page = { status, flags, zxid: -1, cursor: null, cursorPrefix: null, changes: [] }
  return encode(changePage, page)
}

/** A copy of an encoded page that announces a push. */
export function asPending(page: Uint8Array): Uint8Array {
  const copy = page.slice()
  copy[1]! |= ChangePageFlag.pending
  return copy
}

/** Appends `buffer value · Stat`. */
function writeNode(tree: Tree, node: number, out: JuteWriter): void {
  tree.znodes.writeData(node, out)
  const at = out.reserve(statLength)
  tree.writeStat(node, out.bytes, at)
}

/** Appends a null value and a Stat of zeros. */
function writeUnreadable(out: JuteWriter): void {
  out.writeInt(-1)
  const at = out.reserve(statLength)
  out.bytes.fill(0, at, at + statLength)
}

/** @returns where the cursor starts, after its length */
function addCursor(
  out: JuteWriter,
  position: JournalPosition,
  index: number,
  listing: Listing | undefined,
  head?: Uint8Array,
): number {
  const headLength = head === undefined ? 0 : head.length
  const length = headLength + cursorLength(listing)
  const at = out.reserve(4 + length)
  writeInt32(out.bytes, at, length)
  if (head !== undefined) out.bytes.set(head, at + 4)
  writeCursor(out.bytes, at + 4 + headLength, position, index, listing)
  return at + 4
}
