/**
 * A client's write, decoded into spans of the request's bytes. The leader reuses one object, so decoding allocates nothing.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { CreateMode, hasTtl, isCreateMode } from '@quorate/protocol/client/create-mode'
import { OpCode } from '@quorate/protocol/client/op-code'
import { statLength } from '@quorate/protocol/client/stat'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { RequestedEntry } from '../acl/null-entries.ts'

/** "QVER" as the `err` of a multi's header, where stock clients send −1 or 0. A marked setData names the node's new version (ADR 77). */
export const versionMark = 0x5156_4552

export class WriteRequest {
  /** The operation to perform. For a create, the flags can select another one than the request's op code. */
  type = 0
  /** The op code of a ClickHouse Keeper write, or 0. `type` is then that of the ordinary operation that it builds on. */
  keeperType = 0
  bytes: Uint8Array = new Uint8Array(0)
  /** A null path has no bytes. */
  isPathNull = false
  pathStart = 0
  pathEnd = 0
  /** The data follows the path and its own length. Null data has no bytes. */
  isDataNull = true
  dataLength = 0
  /** Whether an entry of the ACL has a null scheme or id. */
  hasNullAclEntry = false
  /** The encoded ACL vector, a null one included. */
  aclStart = 0
  aclEnd = 0
  flags = 0
  /** 0 unless the operation carries one. */
  ttl = 0
  /** Expected version; −1 matches any. */
  version = -1
  hasVersionMark = false
  /** For a removeRecursive, the most nodes to remove. */
  limit = 0
  /** For a checkStat, where the expected Stat starts. */
  statStart = 0

  /** Whether a multi may contain this type. setACL is not allowed. */
  static isMultiOp(type: number): boolean {
    return (
      isCreate(type) ||
      type === OpCode.delete ||
      type === OpCode.setData ||
      type === OpCode.check ||
      isKeeperWrite(type)
    )
  }

  /** @throws JuteError when the bytes are not such a record */
  read(type: number, reader: JuteReader): void {
    this.keeperType = isKeeperWrite(type) ? type : 0
    this.type = this.keeperType === 0 ? type : ordinaryTypeOf(type)
    this.bytes = reader.bytes
    this.isDataNull = true
    this.dataLength = 0
    this.hasVersionMark = false
    const pathLength = reader.skipBuffer()
    this.isPathNull = pathLength < 0
    this.pathEnd = reader.position
    this.pathStart = reader.position - Math.max(0, pathLength)
    if (isCreate(type)) {
      this.#skipData(reader)
      this.#readAcl(reader)
      this.flags = reader.readInt()
      this.ttl = type === OpCode.createTTL ? readTtl(reader) : 0
      // Compatibility: a create or create2 with the container flag creates a container. Outside a multi, Apache ZooKeeper stores a
      // persistent node and reports a digest mismatch.
      if (this.flags === CreateMode.container && type !== OpCode.createTTL)
        this.type = OpCode.createContainer
      return
    }
    if (type === OpCode.setData) this.#skipData(reader)
    if (type === OpCode.setACL) this.#readAcl(reader)
    this.version = reader.readInt()
    if (type === OpCode.removeRecursive) {
      this.limit = this.version >>> 0
      this.version = -1
    }
    if (type !== OpCode.checkStat) return
    if (reader.remaining < statLength)
      throw new JuteError('JUTE_TRUNCATED', 'a checkStat ends within its Stat')
    this.statStart = reader.position
    reader.position += statLength
  }

  /** As {@link read}, right after a header of a multi. There, a createTTL without a TTL flag ignores its TTL (Op.create). */
  readMultiOp(type: number, reader: JuteReader): void {
    const mark = readInt32(reader.bytes, reader.position - 4)
    this.read(type, reader)
    this.hasVersionMark = mark === versionMark && this.keeperType === 0
    const { flags } = this
    if (type !== OpCode.createTTL || !isCreateMode(flags) || hasTtl(flags)) return
    this.type = flags === CreateMode.container ? OpCode.createContainer : OpCode.create
  }

  /** Whether the ACL vector itself is null. */
  get isAclNull(): boolean {
    return readInt32(this.bytes, this.aclStart) < 0
  }

  /** A new view of the data. */
  readData(): Uint8Array | null {
    const start = this.pathEnd + 4
    return this.isDataNull ? null : this.bytes.subarray(start, start + this.dataLength)
  }

  get isSequential(): boolean {
    const { flags } = this
    return (
      flags === CreateMode.persistentSequential ||
      flags === CreateMode.ephemeralSequential ||
      flags === CreateMode.persistentSequentialWithTtl
    )
  }

  /** Whether this is a create with a TTL flag whose record has no TTL field. */
  get lacksTtl(): boolean {
    const { type, flags } = this
    return isCreate(type) && type !== OpCode.createTTL && isCreateMode(flags) && hasTtl(flags)
  }

  /** Whether it creates an ephemeral node. A createContainer never does, whatever its flags. */
  get isEphemeral(): boolean {
    const { type, flags } = this
    return (
      (type === OpCode.create || type === OpCode.create2) &&
      (flags === CreateMode.ephemeral || flags === CreateMode.ephemeralSequential)
    )
  }

  /** The requested ACL, with an empty string for a null scheme or id. A null vector has no entries. */
  readAcl(): readonly Acl[] {
    return this.readAclEntries().map(({ perms, scheme, id }) => ({
      perms,
      id: { scheme: scheme ?? '', id: id ?? '' },
    }))
  }

  readAclEntries(): readonly RequestedEntry[] {
    const reader = new JuteReader(this.bytes, this.aclStart, this.aclEnd, {
      lengthMax: 0x7fff_ffff,
    })
    const count = reader.readCount()
    const entries: RequestedEntry[] = []
    for (let i = 0; i < count; i++)
      entries.push({
        perms: reader.readInt(),
        scheme: reader.readString(),
        id: reader.readString(),
      })
    return entries
  }

  #skipData(reader: JuteReader): void {
    const length = reader.skipBuffer()
    this.isDataNull = length < 0
    this.dataLength = Math.max(0, length)
  }

  #readAcl(reader: JuteReader): void {
    this.aclStart = reader.position
    this.hasNullAclEntry = skipAclEntries(reader)
    this.aclEnd = reader.position
  }
}

export function isCreate(type: number): boolean {
  return (
    type === OpCode.create ||
    type === OpCode.create2 ||
    type === OpCode.createContainer ||
    type === OpCode.createTTL ||
    type === OpCode.createIfNotExists
  )
}

/** Whether the type is one of the writes and checks that ClickHouse Keeper adds. */
export function isKeeperWrite(type: number): boolean {
  return type >= OpCode.checkNotExists && type <= OpCode.tryRemove
}

function ordinaryTypeOf(keeperType: number): number {
  if (keeperType === OpCode.createIfNotExists) return OpCode.create
  const isCheck = keeperType === OpCode.checkNotExists || keeperType === OpCode.checkStat
  return isCheck ? OpCode.check : OpCode.delete
}

/** Reads the header of the next operation of a multi or a multiRead. @returns its type, or undefined after the last */
export function nextOperation(reader: JuteReader): number | undefined {
  const type = reader.readInt()
  const isDone = reader.readBoolean()
  reader.readInt()
  return isDone ? undefined : type
}

/** Any 64-bit value can arrive. An unsafe integer is also out of range, which a later check reports with the proper error code. */
function readTtl(reader: JuteReader): number {
  return Number(reader.readLongBits())
}

/** Skips an ACL vector and returns whether an entry has a null scheme or id. */
function skipAclEntries(reader: JuteReader): boolean {
  let hasNull = false
  const count = reader.readCount()
  for (let i = 0; i < count; i++) {
    reader.readInt()
    if (reader.skipBuffer() < 0) hasNull = true
    if (reader.skipBuffer() < 0) hasNull = true
  }
  return hasNull
}
