/**
 * Restores the watches of a client that has reconnected. Its relative zxid names a checkpoint, which gives each group the position to
 * compare nodes with. Without a usable position the watches fire: an extra event is possible, a lost one is not.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { string, vector } from '@quorate/protocol/jute/codec'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ownerOf } from '../../model/owners.ts'
import { type Checkpoint, type GroupId, rootGroup, type StatZxid } from '../../model/records.ts'
import type { UnitPatterns } from '../../model/unit-patterns.ts'
import type { Placement } from '../../ports/placement.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { tryAsk } from '../fan-out/group-requests.ts'
import { errorOf } from '../routing/frames.ts'
import { type Watch, watchBit } from './lane-watches.ts'

interface RestoredWatch extends Watch {
  /** The index of its list in the request. */
  readonly list: number
}

/**
 * The record of setWatches and setWatches2, as one list of watches.
 *
 *     long relativeZxid · vector<string> data · exist · child [· persistent · recursive]
 */
export interface RestoredWatches {
  readonly relativeZxid: Zxid
  readonly watches: readonly RestoredWatch[]
}

const kindsByList = [
  watchBit.data,
  watchBit.data,
  watchBit.child,
  watchBit.persistent,
  watchBit.recursive,
]
const paths = vector(string)

/** The watches for one group, by their relative zxid. */
type Share = Map<StatZxid, RestoredWatch[]>

export function* restoreWatches(
  session: ClientSession,
  type: number,
  { relativeZxid, watches }: RestoredWatches,
): Task {
  const { lanes, tasks, shared } = session
  let left = watches
  for (let round = 0; left.length > 0; round++) {
    if (round > 0) yield* tasks.backOff(round)
    yield* lanes.catchUp(rootGroup)
    const shares = [...split(shared.placement, relativeZxid, left)]
    left = (yield* tasks.all(
      shares.map(([group, share]) => restoreIn(session, type, group, share)),
    )).flat()
  }
}

/** @returns the watches that the group has not taken */
function* restoreIn(
  session: ClientSession,
  type: number,
  group: GroupId,
  share: Share,
): Task<RestoredWatch[]> {
  const refused: RestoredWatch[][] = []
  for (const [relativeZxid, watches] of share) {
    const request = encodeRestoredWatches(type, { relativeZxid, watches })
    const reply = yield* tryAsk(session, group, request, watches)
    if (reply === undefined || errorOf(reply) !== ErrorCode.Ok) refused.push(watches)
  }
  return refused.flat()
}

function split(
  placement: Placement,
  zxid: Zxid,
  watches: readonly RestoredWatch[],
): Map<GroupId, Share> {
  const checkpoint = placement.checkpoints.find((each) => each.zxid === zxid)
  const shares = new Map<GroupId, Share>()
  for (const watch of watches) {
    const group = ownerOf(placement, watch.unit)
    const position = positionSeen(placement, checkpoint, watch.unit)
    const share: Share = shares.get(group) ?? new Map()
    const same = share.get(position) ?? []
    same.push(watch)
    shares.set(group, share.set(position, same))
  }
  return shares
}

/** The position in the unit's group up to which the client has been sent the unit's events. */
function positionSeen(
  placement: Placement,
  checkpoint: Checkpoint | undefined,
  unit: string | undefined,
): StatZxid {
  if (checkpoint === undefined) return 0
  const record = unit === undefined ? undefined : placement.units.get(unit)
  const mayHaveMoved =
    record !== undefined && (record.move !== undefined || record.changedAt > checkpoint.mapZxid)
  return mayHaveMoved ? 0 : (checkpoint.positions[ownerOf(placement, unit)] ?? 0)
}

/** Undefined if the record is malformed. */
export function decodeRestoredWatches(
  reader: JuteReader,
  type: number,
  patterns: UnitPatterns,
): RestoredWatches | undefined {
  try {
    const relativeZxid = reader.readLong()
    const watches: RestoredWatch[] = []
    for (let list = 0; list < listCount(type); list++) {
      const count = reader.readCount()
      if (count < 0) return undefined
      for (let i = 0; i < count; i++) {
        const path = string.decode(reader)
        watches.push({ list, path, unit: patterns.unitOf(path), kinds: kindsByList[list]! })
      }
    }
    return { relativeZxid, watches }
  } catch (error) {
    if (error instanceof JuteError) return undefined
    throw error
  }
}

/** A whole request. */
function encodeRestoredWatches(
  type: number,
  { relativeZxid, watches }: RestoredWatches,
): Uint8Array {
  const writer = new JuteWriter()
  writer.writeInt(0)
  writer.writeInt(type)
  writer.writeLong(relativeZxid)
  for (let list = 0; list < listCount(type); list++)
    paths.encode(
      writer,
      watches.filter((watch) => watch.list === list).map(({ path }) => path),
    )
  return writer.written()
}

function listCount(type: number): number {
  return type === OpCode.setWatches2 ? 5 : 3
}
