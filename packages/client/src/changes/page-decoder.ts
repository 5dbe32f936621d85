/** Decodes a `ChangePage` straight into the items of a stream. It is written by hand, because it runs for every change of every stream. */
import { ChangeFlag } from '@quorate/protocol/client/change-records'
import { type Stat, stat as statCodec } from '@quorate/protocol/client/stat'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Chroot } from '../nodes/chroot.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'
import { cursorText } from './cursor-text.ts'
import { type RecordType, recordType, unreadable } from './record-fields.ts'

/** Implements `StreamedChange`. It does not keep the network buffer alive. */
export class Item {
  readonly type: RecordType | 'ready' | 'progress'
  readonly path: string
  value: unknown = undefined
  stat: Stat | undefined = undefined
  error: ZooKeeperError | undefined = undefined
  readonly zxid: Zxid
  endsTransaction = true
  declare isForgotten?: true
  readonly #prefix: Uint8Array | null
  readonly #bytes: Uint8Array
  readonly #start: number
  readonly #end: number

  constructor(type: Item['type'], path: string, zxid: Zxid, cursor: CursorParts) {
    this.type = type
    this.path = path
    this.zxid = zxid
    this.#prefix = cursor.prefix
    this.#bytes = cursor.bytes
    this.#start = cursor.start
    this.#end = cursor.end
  }

  get cursor(): string {
    return cursorText(this.#bytes.subarray(this.#start, this.#end), this.#prefix)
  }
}

/** A cursor that consists of `prefix` and `bytes[start, end)`. */
interface CursorParts {
  prefix: Uint8Array | null
  bytes: Uint8Array
  start: number
  end: number
}

export function markAt(
  type: 'ready' | 'progress',
  path: string,
  zxid: Zxid,
  cursor: Uint8Array,
): Item {
  return new Item(type, path, zxid, { prefix: null, bytes: cursor, start: 0, end: cursor.length })
}

export interface DecodedPage {
  readonly status: number
  readonly flags: number
  readonly zxid: Zxid
  readonly cursor: Uint8Array | null
  readonly items: Item[]
}

/** The cursors of many items share one array of this size. */
const cursorBlockBytes = 4096

export class PageDecoder {
  readonly #chroot: Chroot
  readonly #decodeValue: (path: string, bytes: Uint8Array | null) => unknown
  /** The cursor of the latest item. */
  readonly #cursor: CursorParts = { prefix: null, bytes: new Uint8Array(0), start: 0, end: 0 }

  /** @param decodeValue throws only a ZooKeeperError */
  constructor(chroot: Chroot, decodeValue: (path: string, bytes: Uint8Array | null) => unknown) {
    this.#chroot = chroot
    this.#decodeValue = decodeValue
  }

  decode(reader: JuteReader): DecodedPage {
    const status = reader.readByte()
    const flags = reader.readByte()
    const zxid = reader.readLong()
    const cursor = copied(reader)
    this.#cursor.prefix = copied(reader)
    const items: Item[] = []
    for (let count = reader.readCount(); count > 0; count--) items.push(this.#item(reader))
    return { status, flags, zxid, cursor, items }
  }

  #item(reader: JuteReader): Item {
    const type = recordType(reader.readByte())
    const flags = reader.readByte()
    const zxid = reader.readLong()
    const path = this.#chroot.toClient(reader.readString() ?? '')
    const bytes = reader.readBuffer()
    const stat = statCodec.decode(reader)
    this.#readCursorSuffix(reader)
    const item = new Item(type, path, zxid, this.#cursor)
    item.endsTransaction = (flags & ChangeFlag.endsTransaction) !== 0
    const isReadable = (flags & ChangeFlag.unreadable) === 0
    if (isReadable) item.stat = stat
    else if ((flags & ChangeFlag.forgotten) !== 0) item.isForgotten = true
    if (type === 'deleted') return item
    try {
      if (isReadable) item.value = this.#decodeValue(path, bytes)
      else item.error = unreadable(path, flags)
    } catch (error) {
      item.error = error as ZooKeeperError
    }
    return item
  }

  #readCursorSuffix(reader: JuteReader): void {
    const length = Math.max(0, reader.skipBuffer())
    const cursor = this.#cursor
    if (cursor.end + length > cursor.bytes.length) {
      cursor.bytes = new Uint8Array(Math.max(length, cursorBlockBytes))
      cursor.end = 0
    }
    const { bytes: source, position } = reader
    const { bytes } = cursor
    let end = (cursor.start = cursor.end)
    for (let at = position - length; at < position; at++) bytes[end++] = source[at]!
    cursor.end = end
  }
}

function copied(reader: JuteReader): Uint8Array | null {
  const length = reader.skipBuffer()
  return length < 0 ? null : reader.bytes.slice(reader.position - length, reader.position)
}
