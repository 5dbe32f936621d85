/**
 * The wire format of a channel, in Jute. The gateway's end speaks first, with `hello`.
 *
 *     frame    = int length · byte type · int id · body
 *     session  = long id · int timeoutMs · int generation · int capabilities (−1: none) · identities
 *     handover = string unit · int to · long releasedAt · vector (string path · byte kind)
 *
 * After a lost lane, `releasedAt` is negated.
 *
 * `id` numbers a lane, a call or a barrier. In `hello` it is the version, so that every release can read it.
 */
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Frame } from '@quorate/replica/front/request-view'
import type { Identity } from '@quorate/tree/acl/identity'
import type { WatchKind } from '@quorate/tree/watches/watch-table'
import type { GroupId, StatZxid } from '../model/records.ts'
import type {
  Arrival,
  HandedWatch,
  Handover,
  LaneClient,
  LaneSession,
  WatchChange,
} from '../ports/groups.ts'
import { malformed } from './call-codec.ts'

export const channelVersion = 1
/** The `id` of a gateway's `ping`. Release 0.9.0 holds a channel through an election only after it has received this value. */
export const holdablePingId = 1

export type Adoption = 'adopted' | 'retry' | 'lost'

/** `bytes[start, end)`. In a received message they are valid during the call. */
export type Span = Frame

interface Bodies {
  // From the gateway's end.
  /** A direct channel carries calls only, and is accepted by a replica that does not serve. `silenceMsMax` 0 means no limit. */
  hello: { readonly group: GroupId; readonly isDirect: boolean; readonly silenceMsMax: number }
  open: { readonly client: LaneClient }
  /** Whole client frames with their lengths. */
  input: Span
  identify: { readonly session: LaneSession }
  reset: {}
  adopt: { readonly call: number; readonly handover: Handover }
  /** Answered with `adopted`. It is sent only within one server. */
  mirror: { readonly call: number } & WatchChange
  /** Answers `receiptAsked`. */
  receipt: {}
  close: {}
  call: Span
  barrier: {}
  /** Answered with `position`. */
  ping: {}
  // From the group's end.
  /** The replica has applied everything that was committed before `hello`. */
  ready: {}
  /** Answers a `hello` that can never succeed. */
  rejected: { readonly reason: string }
  /** Whole replies and events with their lengths. */
  output: Span
  identified: { readonly identities: readonly Identity[] }
  released: { readonly handover: Handover }
  arrived: { readonly arrival: Arrival }
  adopted: { readonly call: number; readonly adoption: Adoption }
  receiptAsked: {}
  dropped: {}
  outcome: Span
  reached: {}
  position: { readonly position: StatZxid }
  /** The replica cannot keep the lane. Its output since the end of the last term has been discarded. See `LaneLoss`. */
  lost: { readonly reason: string; readonly wasIdle: boolean }
}

type MessageType = keyof Bodies
export type Message = {
  [Type in MessageType]: { readonly type: Type; readonly id: number } & Bodies[Type]
}[MessageType]

interface Codec<Body> {
  write(writer: JuteWriter, body: Body): void
  read(reader: JuteReader): Body
}

const watchKinds: readonly WatchKind[] = ['data', 'child', 'persistent', 'recursive']
const adoptions: readonly Adoption[] = ['adopted', 'retry', 'lost']

const empty: Codec<{}> = { write() {}, read: () => ({}) }

const span: Codec<Span> = {
  write: (writer, { bytes, start, end }) => writer.writeBytes(bytes, start, end),
  read(reader) {
    const { bytes, position: start, end } = reader
    reader.position = end
    return { bytes, start, end }
  },
}

/** The position of an entry is its type on the wire, so new ones go at the end. */
const codecs: { readonly [Type in MessageType]: Codec<Bodies[Type]> } = {
  hello: {
    write(writer, { group, isDirect, silenceMsMax }) {
      writer.writeInt(group)
      writer.writeBoolean(isDirect)
      writer.writeInt(silenceMsMax)
    },
    read: (reader) => ({
      group: reader.readInt(),
      isDirect: reader.readBoolean(),
      silenceMsMax: reader.readInt(),
    }),
  },
  rejected: {
    write: (writer, { reason }) => writer.writeString(reason),
    read: (reader) => ({ reason: readText(reader) }),
  },
  ready: empty,
  open: {
    write: (writer, { client }) => writeClient(writer, client),
    read: (reader) => ({ client: readClient(reader) }),
  },
  input: span,
  output: span,
  identify: {
    write: (writer, { session }) => writeSession(writer, session),
    read: (reader) => ({ session: readSession(reader) }),
  },
  identified: {
    write: (writer, { identities }) => writeIdentities(writer, identities),
    read: (reader) => ({ identities: readIdentities(reader) }),
  },
  reset: empty,
  adopt: {
    write(writer, { call, handover }) {
      writer.writeInt(call)
      writeHandover(writer, handover)
    },
    read: (reader) => ({ call: reader.readInt(), handover: readHandover(reader) }),
  },
  adopted: {
    write(writer, { call, adoption }) {
      writer.writeInt(call)
      writer.writeByte(adoptions.indexOf(adoption))
    },
    read: (reader) => ({ call: reader.readInt(), adoption: readChoice(reader, adoptions) }),
  },
  released: {
    write: (writer, { handover }) => writeHandover(writer, handover),
    read: (reader) => ({ handover: readHandover(reader) }),
  },
  arrived: {
    write(writer, { arrival }) {
      writer.writeString(arrival.unit)
      writer.writeLong(arrival.arrivedAt)
      writer.writeInt(arrival.from)
      writer.writeLong(arrival.releasedAt)
    },
    read: (reader) => ({
      arrival: {
        unit: readText(reader),
        arrivedAt: reader.readLong(),
        from: reader.readInt(),
        releasedAt: reader.readLong(),
      },
    }),
  },
  receiptAsked: empty,
  receipt: empty,
  close: empty,
  dropped: empty,
  call: span,
  outcome: span,
  barrier: empty,
  reached: empty,
  ping: empty,
  position: {
    write: (writer, { position }) => writer.writeLong(position),
    read: (reader) => ({ position: reader.readLong() }),
  },
  lost: {
    write(writer, { reason, wasIdle }) {
      writer.writeString(reason)
      writer.writeBoolean(wasIdle)
    },
    read: (reader) => ({ reason: readText(reader), wasIdle: reader.readBoolean() }),
  },
  mirror: {
    write(writer, { call, set, removed }) {
      writer.writeInt(call)
      writeWatches(writer, set)
      writeWatches(writer, removed)
    },
    read: (reader) => ({
      call: reader.readInt(),
      set: readWatches(reader),
      removed: readWatches(reader),
    }),
  },
}

const types = Object.keys(codecs) as MessageType[]
const codeByType = new Map(types.map((type, code) => [type, code]))

/** Writes a frame without its length. */
export function writeMessage(writer: JuteWriter, message: Message): void {
  writer.writeByte(codeByType.get(message.type)!)
  writer.writeInt(message.id)
  const codec: Codec<object> = codecs[message.type]
  codec.write(writer, message)
}

/**
 * Reads a whole frame without its length.
 * @throws JuteError
 */
export function readMessage(reader: JuteReader): Message {
  const type = readChoice(reader, types)
  const id = reader.readInt()
  if (type === 'input' || type === 'output')
    return { type, id, bytes: reader.bytes, start: reader.position, end: reader.end }
  // The body of another version is unknown.
  if (type === 'hello' && id !== channelVersion)
    return { type, id, group: 0, isDirect: false, silenceMsMax: 0 }
  const message = { type, id, ...codecs[type].read(reader) } as Message
  if (reader.remaining > 0) throw malformed(`${reader.remaining} bytes follow a ${type} message`)
  return message
}

function writeClient(writer: JuteWriter, client: LaneClient): void {
  writer.writeString(client.remoteAddress)
  writer.writeInt(client.remotePort)
  writer.writeString(client.certificateName ?? null)
  writer.writeBoolean(client.isAgent === true)
  writer.writeBoolean(client.session !== undefined)
  if (client.session !== undefined) writeSession(writer, client.session)
}

function readClient(reader: JuteReader): LaneClient {
  return {
    remoteAddress: readText(reader),
    remotePort: reader.readInt(),
    certificateName: reader.readString() ?? undefined,
    isAgent: reader.readBoolean(),
    session: reader.readBoolean() ? readSession(reader) : undefined,
  }
}

function writeSession(writer: JuteWriter, session: LaneSession): void {
  writer.writeSessionId(session.id)
  writer.writeInt(session.timeoutMs)
  writer.writeInt(session.generation)
  writer.writeInt(session.capabilities ?? -1)
  writeIdentities(writer, session.identities)
}

function readSession(reader: JuteReader): LaneSession {
  const id = reader.readSessionId()
  const timeoutMs = reader.readInt()
  const generation = reader.readInt()
  const bits = reader.readInt()
  const capabilities = bits < 0 ? undefined : bits
  return { id, timeoutMs, generation, capabilities, identities: readIdentities(reader) }
}

function writeIdentities(writer: JuteWriter, identities: readonly Identity[]): void {
  writer.writeInt(identities.length)
  for (const { scheme, id } of identities) {
    writer.writeString(scheme)
    writer.writeString(id)
  }
}

function readIdentities(reader: JuteReader): Identity[] {
  return readList(reader, () => ({ scheme: readText(reader), id: readText(reader) }))
}

function writeHandover(writer: JuteWriter, handover: Handover): void {
  writer.writeString(handover.unit)
  writer.writeInt(handover.to)
  writer.writeLong(handover.isAfterLoss === true ? -handover.releasedAt : handover.releasedAt)
  writeWatches(writer, handover.watches)
}

function writeWatches(writer: JuteWriter, watches: readonly HandedWatch[]): void {
  writer.writeInt(watches.length)
  for (const { path, kind } of watches) {
    writer.writeString(path)
    writer.writeByte(watchKinds.indexOf(kind))
  }
}

function readHandover(reader: JuteReader): Handover {
  const unit = readText(reader)
  const to = reader.readInt()
  const releasedAt = reader.readLong()
  const watches = readWatches(reader)
  if (releasedAt >= 0) return { unit, to, releasedAt, watches }
  return { unit, to, releasedAt: -releasedAt, watches, isAfterLoss: true }
}

function readWatches(reader: JuteReader): HandedWatch[] {
  return readList(reader, () => ({ path: readText(reader), kind: readChoice(reader, watchKinds) }))
}

function readList<Item>(reader: JuteReader, readItem: () => Item): Item[] {
  const items: Item[] = []
  for (let left = reader.readCount(); left > 0; left--) items.push(readItem())
  return items
}

function readText(reader: JuteReader): string {
  const text = reader.readString()
  if (text === null) throw malformed('a required string is null')
  return text
}

function readChoice<Choice>(reader: JuteReader, choices: readonly Choice[]): Choice {
  const code = reader.readByte()
  const choice = choices[code]
  if (choice === undefined)
    throw malformed(`unknown code ${code}; expected 0 to ${choices.length - 1}`)
  return choice
}
