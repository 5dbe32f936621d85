/**
 * Keeps from ClickHouse the error codes that it does not know. It turns a code into text with a switch that has no default, so version
 * 26.7 has a segmentation fault on any other code.
 *
 * Compatibility: Apache ZooKeeper sends the same codes to every client.
 */
import { replyHeaderLength } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { isKeeperFlagsPath } from './keeper-paths.ts'

const knownCodes: ReadonlySet<number> = new Set([
  ErrorCode.Ok,
  ErrorCode.SystemError,
  ErrorCode.RuntimeInconsistency,
  ErrorCode.DataInconsistency,
  ErrorCode.ConnectionLoss,
  ErrorCode.MarshallingError,
  ErrorCode.Unimplemented,
  ErrorCode.OperationTimeout,
  ErrorCode.BadArguments,
  ErrorCode.ApiError,
  ErrorCode.NoNode,
  ErrorCode.NoAuth,
  ErrorCode.BadVersion,
  ErrorCode.NoChildrenForEphemerals,
  ErrorCode.NodeExists,
  ErrorCode.NotEmpty,
  ErrorCode.SessionExpired,
  ErrorCode.InvalidCallback,
  ErrorCode.InvalidACL,
  ErrorCode.AuthFailed,
  ErrorCode.SessionMoved,
  ErrorCode.NotReadOnly,
])

/** ClickHouse retries after OperationTimeout. After BadArguments or SystemError it fails the query, and keeps its session. */
const substitutesByCode: ReadonlyMap<number, number> = new Map([
  [ErrorCode.QuotaExceeded, ErrorCode.BadArguments],
  [ErrorCode.EphemeralOnLocalSession, ErrorCode.BadArguments],
  [ErrorCode.ThrottledOp, ErrorCode.OperationTimeout],
  [ErrorCode.RequestTimeout, ErrorCode.OperationTimeout],
  [ErrorCode.SessionClosedRequireSaslAuth, ErrorCode.AuthFailed],
  [ErrorCode.UnknownSession, ErrorCode.SessionExpired],
  [ErrorCode.ReconfigDisabled, ErrorCode.Unimplemented],
  [ErrorCode.NoWatcher, ErrorCode.NoNode],
])

/** int xid · int type · int length of the path */
const pathAt = 12
/** int type · bool done · int err · int err */
const failedOperationBytes = 13

/**
 * Whether the request `bytes[start, end)` reads Keeper's feature flags. ClickHouse does that first in each session, whether or not the
 * server has them.
 */
export function identifiesClickHouse(bytes: Uint8Array, start: number, end: number): boolean {
  return (
    readInt32(bytes, start + 4) === OpCode.getData &&
    // The request ends with its watch flag.
    isKeeperFlagsPath(bytes, start + pathAt, end - 1)
  )
}

/**
 * Replaces the unknown codes in the reply `bytes[start, end)`. The operations of a multiRead fail only with known codes.
 * @param type the OpCode of its request, which matters only for a multi
 */
export function substituteErrors(
  bytes: Uint8Array,
  start: number,
  end: number,
  type?: number,
): void {
  const bodyStart = start + replyHeaderLength
  substituteAt(bytes, bodyStart - 4)
  if (type !== OpCode.multi) return
  // If a multi fails, all its results are errors.
  for (let at = bodyStart; at + failedOperationBytes <= end; at += failedOperationBytes) {
    if (readInt32(bytes, at) !== OpCode.error) return
    substituteAt(bytes, at + 5)
    substituteAt(bytes, at + 9)
  }
}

function substituteAt(bytes: Uint8Array, at: number): void {
  const err = readInt32(bytes, at)
  if (!knownCodes.has(err))
    writeInt32(bytes, at, substitutesByCode.get(err) ?? ErrorCode.SystemError)
}
