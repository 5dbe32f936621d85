/** Decides whether a replica may answer a read. A malformed request passes, and the read handler reports it. */
import {
  AddWatchMode,
  addWatchRequest,
  ErrorCode,
  JuteError,
  type JuteReader,
  OpCode,
  setWatches2Request,
} from '@quorate/protocol'
import { ReadRequest } from '@quorate/replica/internal'
import { nextOperation } from '@quorate/tree/internal'
import { LaneError } from '../model/commands.ts'
import type { LastUnit, ServedUnits } from './served-units.ts'

const read = new ReadRequest()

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
  const { position } = reader
  try {
    if (ReadRequest.isKnown(type)) return nodeReadError(units, last, read.read(type, reader))
    if (type !== OpCode.multiRead)
      return arePathsServed(units, last, type, reader) ? ErrorCode.Ok : LaneError.retry
    let err: number = ErrorCode.Ok
    for (let each; err === ErrorCode.Ok && (each = nextOperation(reader)) !== undefined;)
      err = nodeReadError(units, last, read.read(each, reader))
    return err
  } catch (error) {
    if (error instanceof JuteError) return ErrorCode.Ok
    throw error
  } finally {
    reader.position = position
  }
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

/** Compatibility: above the units, a listing with Stats, data or descendants would show placeholders, so it is refused. */
function nodeReadError(units: ServedUnits, last: LastUnit, request: ReadRequest): number {
  const { type, bytes, pathStart, pathEnd, withStats, withData } = request
  const place = units.placeOf(bytes, pathStart, pathEnd, last)
  if (place === 'served') return ErrorCode.Ok
  if (place === 'unserved' || !units.isRoot) return LaneError.retry
  if (type !== OpCode.listRecursive && !withStats && !withData) return ErrorCode.Ok
  const path = units.platform.utf8Decode(bytes, pathStart, pathEnd) || '/'
  return units.patterns.isAboveUnits(path) ? ErrorCode.Unimplemented : ErrorCode.Ok
}

function arePathsServed(
  units: ServedUnits,
  last: LastUnit,
  type: number,
  reader: JuteReader,
): boolean {
  switch (type) {
    case OpCode.whoAmI:
    case OpCode.getEphemerals:
      return true
    case OpCode.setWatches:
    case OpCode.setWatches2:
      reader.readLongBits()
      for (let lists = type === OpCode.setWatches ? 3 : 5; lists > 0; lists--)
        for (let left = reader.readCount(); left > 0; left--)
          if (!isPathServed(units, last, reader, true)) return false
      return true
    // A recursive watch above units is registered in every group.
    case OpCode.addWatch:
    case OpCode.checkWatches:
    case OpCode.removeWatches:
      return isPathServed(units, last, reader, true)
    default:
      return isPathServed(units, last, reader, units.isRoot)
  }
}

function isPathServed(
  units: ServedUnits,
  last: LastUnit,
  reader: JuteReader,
  mayBeOutside: boolean,
): boolean {
  const length = reader.skipBuffer()
  if (length < 0) return true
  const place = units.placeOf(reader.bytes, reader.position - length, reader.position, last)
  return place === 'served' || (place === 'outside' && mayBeOutside)
}
