/** Decides whether a replica may answer a read. A malformed request passes, and the read handler reports it. */
import { addWatchRequest, setWatches2Request } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { AddWatchMode } from '@quorate/protocol/client/watch-event'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { operationOf } from '@quorate/replica/front/operations'
import { RequestView } from '@quorate/replica/front/request-view'
import type { ReadRequest } from '@quorate/replica/requests/read-request'
import { LaneError } from '../model/commands.ts'
import type { LastUnit, ServedUnits } from './served-units.ts'

const view = new RequestView()

/**
 * @param reader positioned at the request's record, and not advanced
 * @returns Ok, or the error of the whole request
 */
export function readError(
  units: ServedUnits,
  last: LastUnit,
  type: number,
  reader: JuteReader,
): number {
  // A recursive watch above units is registered in every group.
  const { paths, use } = operationOf(type)
  const mayBeOutside = units.isRoot || paths === 'watches' || use === undefined
  for (view.openAt(type, reader); view.next();) {
    const place = view.isPathNull ? 'served' : units.placeOf(view.bytes, view.start, view.end, last)
    if (place === 'served') continue
    if (place === 'unserved' || !mayBeOutside) return LaneError.retry
    if (view.read !== undefined && showsPlaceholders(units, view.read))
      return ErrorCode.Unimplemented
  }
  return ErrorCode.Ok
}

/** Compatibility: above the units, a listing with Stats, data or descendants is refused. */
function showsPlaceholders(units: ServedUnits, request: ReadRequest): boolean {
  const { type, bytes, pathStart, pathEnd, withStats, withData } = request
  if (type !== OpCode.listRecursive && !withStats && !withData) return false
  return units.patterns.isAboveUnits(utf8Decode(bytes, pathStart, pathEnd) || '/')
}

const noPaths: readonly string[] = []

/** The paths on which a read sets recursive watches. @param reader stands at the request's record, and is not advanced */
export function recursiveWatchPaths(type: number, reader: JuteReader): readonly string[] {
  if (type !== OpCode.addWatch && type !== OpCode.setWatches2) return noPaths
  const { position } = reader
  try {
    if (type === OpCode.setWatches2)
      return setWatches2Request.decode(reader).persistentRecursiveWatches.map((path) => path || '/')
    const { path, mode } = addWatchRequest.decode(reader)
    return mode === AddWatchMode.persistentRecursive ? [path || '/'] : noPaths
  } catch (error) {
    if (error instanceof JuteError) return noPaths
    throw error
  } finally {
    reader.position = position
  }
}
