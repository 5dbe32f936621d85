/**
 * The types of deleted nodes, which a Stat does not show. They are notes of a chunk, because earlier releases skip unknown notes.
 *
 *     type  = byte 2 · long czxid · string path · int type · long ttl
 *     range = byte 3 · long firstZxid · long lastZxid
 *
 * 1. Each container and TTL node that was deleted within a range has a type note in the same chunk.
 * 2. A note stays true in any chunk. Servers, also of earlier releases, add their own notes to the chunks that they copy.
 */
import { getNodeTypeResponse, type GetNodeTypeResponse } from '@quorate/protocol/client/node-type'
import { readLong, writeLong } from '@quorate/protocol/jute/bytes'
import { byte, decode, encode, record, string, zxid } from '@quorate/protocol/jute/codec'
import type { Zxid } from '@quorate/protocol/txn/zxid'

const version = 2
const rangeVersion = 3
// The offsets and the length of a range note, from the grammar above.
const firstZxidAt = 1
const lastZxidAt = 9
const rangeLength = 17
const typeNote = record({ version: byte, czxid: zxid, path: string, type: getNodeTypeResponse })

const persistentType: GetNodeTypeResponse = { type: 0, ttl: 0 }
export const unknownType: GetNodeTypeResponse = { type: -1, ttl: 0 }

export function noteOfType(czxid: Zxid, path: string, type: GetNodeTypeResponse): Uint8Array {
  return encode(typeNote, { version, czxid, path, type })
}

export function noteOfRange(firstZxid: Zxid): Uint8Array {
  const note = new Uint8Array(rangeLength)
  note[0] = rangeVersion
  writeLong(note, firstZxidAt, firstZxid)
  return note
}

export function extendRange(note: Uint8Array, lastZxid: Zxid): void {
  writeLong(note, lastZxidAt, lastZxid)
}

export class DeletedTypes {
  readonly notes: readonly Uint8Array[]
  readonly #typeByNode = new Map<string, GetNodeTypeResponse>()
  readonly #ranges: readonly Uint8Array[]

  constructor(notes: readonly Uint8Array[]) {
    this.notes = notes
    this.#ranges = notes.filter(([first]) => first === rangeVersion)
    for (const note of notes.filter((each) => each[0] === version && each.length > 1)) {
      const { czxid, path, type } = decode(typeNote, note)
      this.#typeByNode.set(czxid + path, type)
    }
  }

  /** For a node that was not ephemeral. */
  of(czxid: Zxid, deletion: { readonly path: string; readonly zxid: Zxid }): GetNodeTypeResponse {
    const isKnown = this.#ranges.some(
      (note) =>
        readLong(note, firstZxidAt) <= deletion.zxid && deletion.zxid <= readLong(note, lastZxidAt),
    )
    const noted =
      this.#typeByNode.size > 0 ? this.#typeByNode.get(czxid + deletion.path) : undefined
    return noted ?? (isKnown ? persistentType : unknownType)
  }
}
