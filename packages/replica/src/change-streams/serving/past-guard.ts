/**
 * Keeps the past from clients without a verified login (ADR 101). Such a client continues a stream only from a signed cursor. Clients
 * keep cursors for days, so the layout is a stored format.
 *
 *     signed  byte mask · byte 3 · byte[12] signature · vector<floor> · the cursor of a replica or of a gateway
 *     floor   int group · long zxid · int index
 *
 * The signature covers the realm and one position for each of the cursor's groups: its floor if it has one, and otherwise its own. The
 * changes of a page differ only in the groups that have floors, so they share one signature.
 *
 * 1. A cursor passes only with the groups that were signed, each at or after its signed position.
 * 2. No unsigned cursor has 3 as its second byte.
 */
import { int, long, record, vector } from '@quorate/protocol/jute/codec'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { hasVerifiedLogin, type Identity } from '@quorate/tree/acl/identity'
import { cursorSignatureLength, type CursorSigner } from './cursor-signer.ts'

interface Position {
  readonly zxid: Zxid
  readonly index: number
}

interface Floor extends Position {
  readonly group: number
}

/** Everything in a cursor that decides how far back its reader gets. */
export interface CursorReach {
  /** Absent without partitions. Above units, a gateway reads a group that the cursor lacks from its beginning. */
  readonly realm?: { readonly layoutId: number; readonly isAboveUnits: boolean }
  readonly positions: Iterable<readonly [group: number, Position]>
}

export interface CursorEnvelope {
  /** Empty if the envelope is malformed. */
  readonly cursor: Uint8Array
  /** Undefined for an unsigned cursor. */
  readonly signature?: Uint8Array
  readonly floors: readonly Floor[]
}

const version = 3
/** A signed cursor begins like one of the other topology, which 0.9.0 refuses as `foreign`. So caches reload after a rollback. */
const masks = { replica: 2, gateway: 1 }
const floorsAt = 2 + cursorSignatureLength
const floorList = vector(record({ group: int, zxid: long, index: int }))

export function mayReadHistory(
  { allowsAnonymousHistory }: { readonly allowsAnonymousHistory?: boolean | undefined },
  identities: readonly Identity[],
): boolean {
  return allowsAnonymousHistory === true || hasVerifiedLogin(identities)
}

/**
 * The bytes that precede a cursor, or null if cursors are not signed.
 * @param movingGroups the groups in which the cursor may also have a later position
 */
export function signedHead(
  signer: CursorSigner | undefined,
  reach: CursorReach,
  movingGroups?: ReadonlySet<number>,
): Uint8Array | null {
  if (signer?.isSigning !== true) return null
  const floors = Array.from(reach.positions, ([group, { zxid, index }]) => ({ group, zxid, index }))
  const out = new JuteWriter(64)
  out.writeByte(reach.realm === undefined ? masks.replica : masks.gateway)
  out.writeByte(version)
  out.writeBytes(signer.sign(signedBytes(reach, floors)))
  floorList.encode(out, movingGroups ? floors.filter(({ group }) => movingGroups.has(group)) : [])
  return out.written()
}

/** The result has views of the bytes. */
export function openEnvelope(bytes: Uint8Array): CursorEnvelope {
  if (bytes[1] !== version) return { cursor: bytes, floors: [] }
  try {
    const reader = new JuteReader(bytes, Math.min(floorsAt, bytes.length))
    const floors = floorList.decode(reader)
    const signature = bytes.subarray(2, floorsAt)
    return { cursor: bytes.subarray(reader.position), signature, floors }
  } catch (error) {
    if (error instanceof JuteError) return { cursor: new Uint8Array(0), floors: [] }
    throw error
  }
}

/** Whether the client may continue a stream from the envelope's cursor, which has this reach. */
export function mayResume(
  signer: CursorSigner | undefined,
  identities: readonly Identity[],
  { signature, floors }: CursorEnvelope,
  reach: CursorReach,
): boolean {
  if (signer === undefined || signer.acceptsUnsigned || hasVerifiedLogin(identities)) return true
  if (signature === undefined) return false
  const floorByGroup = new Map(floors.map((floor) => [floor.group, floor]))
  const signed: Floor[] = []
  for (const [group, { zxid, index }] of reach.positions) {
    const floor = floorByGroup.get(group) ?? { group, zxid, index }
    if (zxid < floor.zxid || (zxid === floor.zxid && index < floor.index)) return false
    signed.push(floor)
  }
  return signer.verifies(signedBytes(reach, signed), signature)
}

/** `byte 3 · byte (0: no partitions, 1: one group, 2: above units) · long layoutId · vector<floor>`, by ascending group. */
function signedBytes({ realm }: CursorReach, floors: readonly Floor[]): Uint8Array {
  const out = new JuteWriter(64)
  out.writeByte(version)
  out.writeByte(realm === undefined ? 0 : realm.isAboveUnits ? 2 : 1)
  out.writeLong(realm?.layoutId ?? 0)
  floorList.encode(
    out,
    floors.toSorted((a, b) => a.group - b.group),
  )
  return out.written()
}
