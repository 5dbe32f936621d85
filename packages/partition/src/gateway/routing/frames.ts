/** Builds and reads the frames that the gateway itself sends and answers. A frame is given without its length. */
import { replyHeader, replyHeaderLength } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import type { Codec } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { LaneError } from '../../model/commands.ts'

/** Where the fields of a reply's header start. */
export const zxidAt = 4
export const errAt = 12

/** `slice` does not copy a Node.js Buffer. */
export function copyOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return new Uint8Array(bytes.subarray(start, end))
}

export function errorOf(reply: Uint8Array): number {
  return readInt32(reply, errAt)
}

export function isLaneError(err: number): boolean {
  return (
    err === LaneError.retry || err === LaneError.mustReturn || err === LaneError.mustCloseInSteps
  )
}

/** Whether a group closes the lane after the reply that starts at `start`. The reply to an unknown request has the zxid -1. */
export function isLastReply(err: number, bytes: Uint8Array, start: number): boolean {
  if (err === ErrorCode.Unimplemented) return readLong(bytes, start + zxidAt) === -1
  return (
    err === ErrorCode.AuthFailed ||
    err === ErrorCode.SessionClosedRequireSaslAuth ||
    err === ErrorCode.SessionMoved
  )
}

export function requestFrame<Body>(type: number, codec: Codec<Body>, body: Body): Uint8Array {
  const writer = new JuteWriter()
  writer.writeInt(0)
  writer.writeInt(type)
  codec.encode(writer, body)
  return writer.written()
}

/** The start of a reply. Its xid and zxid are filled in when it is released. */
export function beginReply(err: number = ErrorCode.Ok): JuteWriter {
  const writer = new JuteWriter(32)
  replyHeader.encode(writer, { xid: 0, zxid: 1, err })
  return writer
}

export function emptyReply(err: number = ErrorCode.Ok): Uint8Array {
  return beginReply(err).written()
}

export function replyFrame<Body>(codec: Codec<Body>, body: Body): Uint8Array {
  const writer = beginReply()
  codec.encode(writer, body)
  return writer.written()
}

export function replyBody<Body>(codec: Codec<Body>, reply: Uint8Array): Body {
  return codec.decode(new JuteReader(reply, replyHeaderLength))
}

/** The reply to a multi of `count` operations, of which the one at `index` has failed. */
export function failedMultiReply(
  { count, index }: { readonly count: number; readonly index: number },
  err: number,
): Uint8Array {
  const results = Array.from({ length: count }, (_, at) => {
    const other = at < index ? ErrorCode.Ok : ErrorCode.RuntimeInconsistency
    return { type: OpCode.error, err: at === index ? err : other }
  })
  return replyFrame(multiResponse, results)
}

/** int type · int state · string path, after the header */
export function eventTypeOf(bytes: Uint8Array, start: number): number {
  return readInt32(bytes, start + replyHeaderLength)
}

/** The path is an event's last field. */
export const eventPathAt: number = replyHeaderLength + 12

export function eventPathOf(bytes: Uint8Array, start: number, end: number): string {
  return utf8Decode(bytes, start + eventPathAt, end)
}
