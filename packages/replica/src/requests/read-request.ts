/** A read that a multiRead can contain, decoded into spans of the request's bytes. It can be reused, so decoding allocates nothing. */
import { ChildFilter } from '@quorate/protocol/client/keeper-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { operationOf } from '../front/operations.ts'

export class ReadRequest {
  type = 0
  bytes: Uint8Array = new Uint8Array(0)
  pathStart = 0
  pathEnd = 0
  isWatched = false
  /** One of `ChildFilter`, or an invalid value. */
  filter: number = ChildFilter.all
  /** Whether the reply has the Stat of each child. */
  withStats = false
  /** Whether the reply has the data of each child. */
  withData = false
  /** The most paths in the reply to a listRecursive, or the longest value in that to a getNode. */
  limit = 0

  static isKnown(type: number): boolean {
    return operationOf(type).paths === 'read'
  }

  /** @throws JuteError when the type is not known, or the bytes are not its record */
  read(type: number, reader: JuteReader): this {
    if (!ReadRequest.isKnown(type)) throw unknownRead(type)
    this.type = type
    this.bytes = reader.bytes
    this.pathStart = requiredPath(reader)
    this.pathEnd = reader.position
    const hasDetails = type === OpCode.listWithData
    const hasLimit = type === OpCode.listRecursive || type === OpCode.getNode
    this.limit = hasLimit ? reader.readInt() >>> 0 : 0
    this.isWatched = !hasLimit && reader.readBoolean()
    this.filter = hasDetails || type === OpCode.filteredList ? reader.readByte() : ChildFilter.all
    this.withStats = hasDetails && reader.readBoolean()
    this.withData = hasDetails && reader.readBoolean()
    return this
  }

  get isList(): boolean {
    const { type } = this
    return type !== OpCode.getData && type !== OpCode.exists && type !== OpCode.getNode
  }

  /** Whether it needs the nodes below its path, and not only their names. */
  get isScan(): boolean {
    const { type, filter, withStats, withData } = this
    return type === OpCode.listRecursive || filter !== ChildFilter.all || withStats || withData
  }
}

export function unknownRead(type: number): JuteError {
  return new JuteError('JUTE_UNKNOWN_TYPE', `invalid operation type ${type} in a multiRead`)
}

/** Skips the path and returns its start offset. The path ends at the reader's new position. */
export function requiredPath(reader: JuteReader): number {
  const length = reader.skipBuffer()
  if (length < 0) throw new JuteError('JUTE_NULL', 'the path of a request is null')
  return reader.position - length
}
