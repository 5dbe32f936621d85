/**
 * One operation of a transaction, as spans of its bytes. A single reused object: applying a transaction allocates nothing.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { digestVersion } from '@quorate/protocol/txn/txn-records'

/**
 * The length of the marker after a create in a multi that was requested as create2, whose reply has a Stat. Any other create is followed by
 * a digest or by nothing.
 */
const statMarkLength = 1

/** See {@link statMarkLength}. */
export function writeStatMark(writer: JuteWriter): void {
  writer.writeByte(0)
}

/**
 * The length of the mark after an operation of a multi that a write of ClickHouse Keeper has become. The mark is the type of the result in
 * the reply, or {@link noResult}. Other servers ignore the bytes after a record.
 */
export const resultMarkLength = 4
export const noResult = 0

export class TxnOp {
  type = 0
  bytes: Uint8Array = new Uint8Array(0)
  pathStart = 0
  pathEnd = 0
  /** For null data, `dataEnd` is less than `dataStart`. */
  dataStart = 0
  dataEnd = -1
  /** The encoded ACL vector. */
  aclStart = 0
  aclEnd = 0
  isEphemeral = false
  /** −1 in transactions written before ZooKeeper 3.4. */
  parentCversion = -1
  ttl = 0
  /** The new version of data or ACL. */
  version = 0
  err = 0
  timeoutMs = 0
  /** Where the path vector of a closeSession starts, or −1. */
  pathsAt = -1

  /**
   * Reads the record of `type` that starts at the reader's position.
   * @throws JuteError for an unknown type or a truncated body
   */
  read(type: number, reader: JuteReader): void {
    this.type = type
    this.bytes = reader.bytes
    switch (type) {
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        this.#readCreate(type, reader)
        break
      case OpCode.delete:
      case OpCode.deleteContainer:
        this.#readPath(reader)
        break
      case OpCode.setData:
      case OpCode.reconfig:
        this.#readPath(reader)
        this.#readData(reader)
        this.version = reader.readInt()
        break
      case OpCode.setACL:
        this.#readPath(reader)
        this.#readAcl(reader)
        this.version = reader.readInt()
        break
      case OpCode.check:
        this.#readPath(reader)
        this.version = reader.readInt()
        break
      case OpCode.error:
        this.err = reader.readInt()
        break
      case OpCode.createSession:
        this.timeoutMs = reader.readInt()
        break
      case OpCode.closeSession:
        this.#readPaths(reader)
        break
      default:
        throw new JuteError('JUTE_UNKNOWN_TYPE', `unknown operation type ${type} in a transaction`)
    }
  }

  #readCreate(type: number, reader: JuteReader): void {
    this.#readPath(reader)
    this.#readData(reader)
    this.#readAcl(reader)
    this.ttl = 0
    const hasEphemeralFlag = type === OpCode.create || type === OpCode.create2
    this.isEphemeral = hasEphemeralFlag && reader.readBoolean()
    this.parentCversion = hasEphemeralFlag && reader.remaining < 4 ? -1 : reader.readInt()
    if (type === OpCode.createTTL) this.ttl = reader.readLong()
    if (type === OpCode.create && reader.remaining === statMarkLength) this.type = OpCode.create2
  }

  #readPath(reader: JuteReader): void {
    const length = reader.skipBuffer()
    if (length < 0) throw new JuteError('JUTE_NULL', 'a transaction has a null path')
    this.pathEnd = reader.position
    this.pathStart = reader.position - length
  }

  #readData(reader: JuteReader): void {
    const length = reader.skipBuffer()
    this.dataEnd = length < 0 ? -1 : reader.position
    this.dataStart = length < 0 ? 0 : reader.position - length
  }

  #readAcl(reader: JuteReader): void {
    this.aclStart = reader.position
    skipAclVector(reader)
    this.aclEnd = reader.position
  }

  /** Before ZooKeeper 3.6, closeSession has no path vector, but a 12-byte digest may follow. Two paths would not fit in 12 bytes. */
  #readPaths(reader: JuteReader): void {
    const isDigest =
      reader.remaining === 12 && readInt32(reader.bytes, reader.position) === digestVersion
    this.pathsAt = reader.remaining === 0 || isDigest ? -1 : reader.position
    if (this.pathsAt < 0) return
    const count = reader.readCount()
    for (let i = 0; i < count; i++) reader.skipBuffer()
  }
}

/** Skips and validates an ACL vector. */
function skipAclVector(reader: JuteReader): void {
  const count = reader.readCount()
  for (let i = 0; i < count; i++) {
    reader.readInt()
    if (reader.skipBuffer() < 0 || reader.skipBuffer() < 0)
      throw new JuteError('JUTE_NULL', 'an ACL entry has a null id')
  }
}
