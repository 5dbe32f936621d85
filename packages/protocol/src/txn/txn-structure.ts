/** Checks the structure of a transaction without decoding it, so that one from a peer can be refused before it is logged. */
import { OpCode } from '../client/op-code.ts'
import { readInt32 } from '../jute/bytes.ts'
import { JuteError } from '../jute/jute-error.ts'
import { JuteReader } from '../jute/jute-reader.ts'
import { partitionTxn } from './partition-txn.ts'
import { digestVersion, txnDigestLength } from './txn-records.ts'

const noBytes = new Uint8Array(0)
/** Reused, so that a valid transaction costs no allocation. */
const reader = new JuteReader(noBytes)

/**
 * Whether `bytes[start, end)` has a known type and all the fields of that type. Only lengths and ranges are checked, not contents, and
 * bytes after the last field are allowed.
 *
 * It accepts what the `txn` codec decodes, except two forms that no server writes and the tree cannot apply: a multi or a partition
 * transaction inside a multi, and a closeSession that ends within its count of paths.
 */
export function isWellFormedTxn(bytes: Uint8Array, start: number, end: number): boolean {
  reader.reset(bytes, start, end)
  try {
    // The session ID and the cxid, then the zxid and the time.
    for (let field = 0; field < 3; field++) reader.readInt()
    reader.readLong()
    reader.readLong()
    const type = reader.readInt()
    if (type !== OpCode.partition) return type === OpCode.multi ? skipMulti() : skipOperation(type)
    partitionTxn.decode(reader)
    return true
  } catch (error) {
    if (error instanceof JuteError) return false
    throw error
  } finally {
    reader.reset(noBytes, 0, 0)
  }
}

function skipMulti(): boolean {
  const { bytes, end } = reader
  for (let count = reader.readCount(); count > 0; count--) {
    const type = reader.readInt()
    const length = Math.max(0, reader.skipBuffer())
    const next = reader.position
    reader.reset(bytes, next - length, next)
    if (!skipOperation(type)) return false
    reader.reset(bytes, next, end)
  }
  return true
}

function skipOperation(type: number): boolean {
  switch (type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return skipCreate(type)
    case OpCode.delete:
    case OpCode.deleteContainer:
      return skipString()
    case OpCode.setData:
    case OpCode.reconfig:
      return skipString() && skipData() && skipInt()
    case OpCode.setACL:
      return skipString() && skipAcl() && skipInt()
    case OpCode.check:
      return skipString() && skipInt()
    case OpCode.error:
    case OpCode.createSession:
      return skipInt()
    case OpCode.closeSession:
      return skipPaths()
    default:
      return false
  }
}

function skipCreate(type: number): boolean {
  if (!skipString() || !skipData() || !skipAcl()) return false
  // The ephemeral flag. The parent's cversion after it is absent before ZooKeeper 3.4.
  if (type === OpCode.create || type === OpCode.create2) reader.readByte()
  else reader.readInt()
  if (type === OpCode.createTTL) reader.readLong()
  return true
}

/** Before ZooKeeper 3.6 there are no paths, but there may be a digest. */
function skipPaths(): boolean {
  const { remaining, bytes, position } = reader
  const isDigest = remaining === txnDigestLength && readInt32(bytes, position) === digestVersion
  if (remaining === 0 || isDigest) return true
  for (let count = reader.readCount(); count > 0; count--) if (!skipString()) return false
  return true
}

function skipAcl(): boolean {
  for (let count = reader.readCount(); count > 0; count--)
    if (!skipInt() || !skipString() || !skipString()) return false
  return true
}

/** Returns false if the string is null. */
function skipString(): boolean {
  return reader.skipBuffer() >= 0
}

function skipData(): boolean {
  return reader.skipBuffer() >= -1
}

function skipInt(): boolean {
  reader.readInt()
  return true
}
