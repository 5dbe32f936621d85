/**
 * Notes in the journal which client made each change that went through this server. No other server knows, because a transaction names
 * only its session.
 *
 *     note = byte version · long firstZxid · long lastZxid · long session · string address · vector<string> identities
 *
 * 1. A note covers consecutive writes of one connection with the same identities, within one chunk. No other connection writes for the
 *    session in between, so a change is never attributed to the wrong client.
 */
import { readLong, writeLong } from '@quorate/protocol/jute/bytes'
import { type Codec, decode, record, sessionId, string, vector } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { type Identity, shownIdentities } from '@quorate/tree/acl/identity'
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import { unlessMalformed } from '../../malformed-record.ts'

/** The members of `OrderedRequest` that a note records. */
export interface NotedRequest {
  readonly connection: { readonly remoteAddress: string; readonly remotePort: number }
  readonly session: { readonly id: SessionId }
  readonly identities: readonly Identity[]
}

export interface Writer {
  /** `host:port` */
  readonly address: string
  /** `scheme:name`, without password hashes. */
  readonly identities: readonly string[]
}

export interface SessionChange {
  readonly session: SessionId
  readonly zxid: Zxid
}

/** The note of a connection's last write. */
export interface OpenNote {
  readonly identities: readonly Identity[]
  readonly chunkNumber: number
  readonly bytes: Uint8Array
}

const version = 1
const firstZxidAt = 1
const lastZxidAt = 9
const writerAt = 17
/** A client can have 16 KB of identities. Only the newest few are noted, and long names are truncated. */
const identitiesMax = 8
const identityLengthMax = 256

const notedWriter: Codec<Writer & { readonly session: SessionId }> = record({
  session: sessionId,
  address: string,
  identities: vector(string),
})

/**
 * Call it when the request's transaction has just added an entry to the journal.
 * @param open what the previous call for this connection returned
 */
export function noteWriter(
  journal: ChangeJournal,
  request: NotedRequest,
  open: OpenNote | undefined,
): OpenNote {
  const { chunkNumber, lastEntryZxid } = journal
  const { identities } = request
  const isSameWriter = open?.identities === identities
  if (isSameWriter && open.chunkNumber === chunkNumber) {
    writeLong(open.bytes, lastZxidAt, lastEntryZxid)
    return open
  }
  const bytes = isSameWriter ? open.bytes.slice() : newNote(request)
  writeLong(bytes, firstZxidAt, lastEntryZxid)
  writeLong(bytes, lastZxidAt, lastEntryZxid)
  journal.addNote(bytes)
  return { identities, chunkNumber, bytes }
}

/** Undefined if none of the notes covers the change. */
export function writerIn(notes: readonly Uint8Array[], change: SessionChange): Writer | undefined {
  for (const note of notes) {
    if (note[0] !== version || note.length < writerAt) continue
    if (change.zxid < readLong(note, firstZxidAt) || change.zxid > readLong(note, lastZxidAt))
      continue
    // Notes are also copied from other members.
    const noted = unlessMalformed(() => decode(notedWriter, note.subarray(writerAt)))
    if (noted !== undefined && noted.session === change.session)
      return { address: noted.address, identities: noted.identities }
  }
  return undefined
}

/** The address already shows the `ip` identity, and `super` accompanies the identity that granted it. */
function newNote({ connection, session, identities }: NotedRequest): Uint8Array {
  const { remoteAddress: host, remotePort } = connection
  const out = new JuteWriter(64)
  out.writeByte(version)
  out.reserve(writerAt - firstZxidAt)
  notedWriter.encode(out, {
    session: session.id,
    address: `${host.includes(':') ? `[${host}]` : host}:${remotePort}`,
    identities: shownIdentities(identities)
      .filter(({ scheme }) => scheme !== 'ip' && scheme !== 'super')
      .slice(0, identitiesMax)
      .map(({ scheme, id }) => `${scheme}:${id}`)
      .map((name) => name.slice(0, identityLengthMax)),
  })
  return out.copy()
}
