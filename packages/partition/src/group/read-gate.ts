/** Decides whether a replica may answer a read. A malformed request passes, and the read handler reports it. */
import {
  AddWatchMode,
  addWatchRequest,
  JuteError,
  type JuteReader,
  OpCode,
  setWatches2Request,
} from '@quorate/protocol'
import type { LastUnit, ServedUnits } from './served-units.ts'

/** @param reader stands at the request's record, and is not advanced */
export function isReadServed(
  units: ServedUnits,
  last: LastUnit,
  type: number,
  reader: JuteReader,
): boolean {
  const { position } = reader
  try {
    return arePathsServed(units, last, type, reader)
  } catch (error) {
    if (error instanceof JuteError) return true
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
    case OpCode.multiRead:
      for (;;) {
        reader.readInt()
        if (reader.readBoolean()) return true
        reader.readInt()
        if (!isPathServed(units, last, reader, units.isRoot)) return false
        reader.readBoolean()
      }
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
