import { type Codec, int, long, longBits, record, zxid } from '../jute/codec.ts'
import type { JuteReader } from '../jute/jute-reader.ts'
import { withBigintsAsText } from '../platform/json.ts'
import type { Zxid } from '../txn/zxid.ts'

/** The metadata of a node, as clients see it. */
export interface Stat {
  /** The transaction that created the node. */
  readonly czxid: Zxid
  /** The transaction that last set the node's data. */
  readonly mzxid: Zxid
  /** When the node was created, in ms since 1970. */
  readonly ctime: number
  /** When the node's data was last set, in ms since 1970. */
  readonly mtime: number
  /** The number of changes to the data. */
  readonly version: number
  /** The number of times that a child was created or deleted. */
  readonly cversion: number
  /** The number of changes to the ACL. */
  readonly aversion: number
  /** The session that owns an ephemeral node. It is 0 for all other nodes, including containers and TTL nodes. In JSON it is decimal text. */
  readonly ephemeralOwner: bigint
  /** The length of the data in bytes. */
  readonly dataLength: number
  /** The number of direct children. */
  readonly numChildren: number
  /** The transaction that last created or deleted a child. */
  readonly pzxid: Zxid
}

/** Written by hand, because most replies contain a Stat and the generic `record` codec is several times slower. */
export const stat: Codec<Stat> = {
  encode(writer, value) {
    writer.writeLong(value.czxid)
    writer.writeLong(value.mzxid)
    writer.writeLong(value.ctime)
    writer.writeLong(value.mtime)
    writer.writeInt(value.version)
    writer.writeInt(value.cversion)
    writer.writeInt(value.aversion)
    writer.writeLongBits(value.ephemeralOwner)
    writer.writeInt(value.dataLength)
    writer.writeInt(value.numChildren)
    writer.writeLong(value.pzxid)
  },
  decode: (reader) => withBigintsAsText(readPlainStat(reader)),
}

/** Much faster than the codec, but `JSON.stringify` rejects the result. Use it for Stats that never reach an application. */
export function readPlainStat(reader: JuteReader): Stat {
  return {
    czxid: reader.readLong(),
    mzxid: reader.readLong(),
    ctime: reader.readLong(),
    mtime: reader.readLong(),
    version: reader.readInt(),
    cversion: reader.readInt(),
    aversion: reader.readInt(),
    ephemeralOwner: reader.readLongBits(),
    dataLength: reader.readInt(),
    numChildren: reader.readInt(),
    pzxid: reader.readLong(),
  }
}

/** Bytes of a Stat on the wire. */
export const statLength = 68

/** A znode's metadata on disk (60 bytes). Its cversion is the stored count of child creations, not the value that clients see. */
export type StatPersisted = Omit<Stat, 'dataLength' | 'numChildren'>

export const statPersisted: Codec<StatPersisted> = record({
  czxid: zxid,
  mzxid: zxid,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: longBits,
  pzxid: zxid,
})

/** Bytes of a StatPersisted. */
export const statPersistedLength = 60
