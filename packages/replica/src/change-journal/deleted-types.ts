/**
 * The types of deleted nodes, which a Stat does not show. They are notes of a chunk, because earlier releases skip unknown notes.
 *
 *     note = byte 2 · [long czxid · string path · int type · long ttl]
 *
 * 1. A chunk with a deletion has the short note. It says that each deleted container and TTL node has a long one.
 */
import {
  byte,
  decode,
  encode,
  type GetNodeTypeResponse,
  getNodeTypeResponse,
  record,
  string,
  type Zxid,
  zxid,
} from '@quorate/protocol'

const version = 2
const typeNote = record({ version: byte, czxid: zxid, path: string, type: getNodeTypeResponse })

export const hasTypesNote: Uint8Array = Uint8Array.of(version)
export const unknownType: GetNodeTypeResponse = { type: -1, ttl: 0 }

export function noteOfType(czxid: Zxid, path: string, type: GetNodeTypeResponse): Uint8Array {
  return encode(typeNote, { version, czxid, path, type })
}

export class DeletedTypes {
  readonly notes: readonly Uint8Array[]
  readonly #typeByNode = new Map<string, GetNodeTypeResponse>()
  readonly #usual = unknownType

  constructor(notes: readonly Uint8Array[]) {
    this.notes = notes
    for (const note of notes.filter(([first]) => first === version)) {
      if (note.length === 1) this.#usual = { type: 0, ttl: 0 }
      else {
        const { czxid, path, type } = decode(typeNote, note)
        this.#typeByNode.set(czxid + path, type)
      }
    }
  }

  /** For a node that was not ephemeral. */
  of(czxid: Zxid, path: string): GetNodeTypeResponse {
    return this.#typeByNode.get(czxid + path) ?? this.#usual
  }
}
