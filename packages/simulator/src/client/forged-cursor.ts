/** Edits a genuine cursor so that it reaches further back. It knows the layouts, as anyone can. */
import { cursorText, parseCursor } from '@quorate/client/changes/cursor-text'
import { readInt32, readLong, writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { openEnvelope } from '@quorate/replica/change-streams/serving/past-guard'
import type { Prng } from '../prng.ts'

/** A gateway's cursor has a count and then its positions, each of which begins with its group. */
const gatewayVersion = 2
const countAt = 14
const positionsAt = countAt + 4
const positionBytes = 24

export function forgedCursor(genuine: string, random: Prng): string {
  const bytes = parseCursor(genuine, { option: 'from', path: '/' })!
  const { cursor, floors } = openEnvelope(bytes)
  const head = bytes.subarray(0, bytes.length - cursor.length)
  const isOfGateway = cursor[0] === gatewayVersion
  const count = isOfGateway ? readInt32(cursor, countAt) : 1
  const at = positionsAt + random.below(count) * positionBytes
  if (count > 1 && random.chance(0.5)) {
    writeInt32(cursor, countAt, count - 1)
    const rest = [...cursor.subarray(0, at), ...cursor.subarray(at + positionBytes)]
    return cursorText(Uint8Array.from(rest), head)
  }
  const group = isOfGateway ? readInt32(cursor, at) : 0
  const zxidAt = isOfGateway ? at + 4 : 1
  const signedZxid = floors.find((it) => it.group === group)?.zxid ?? readLong(cursor, zxidAt)
  if (signedZxid === 0 || random.chance(0.2)) return cursorText(cursor)
  writeLong(cursor, zxidAt, signedZxid - 1)
  return cursorText(cursor, head)
}
