/** A multiRead across units. Each run of operations in one unit is read by itself, in order, so the whole is not atomic. */
import { replyHeaderLength } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { keeperResultBytesMax, multiReadLimits } from '@quorate/replica/requests/planned-reads'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { beginReply, emptyReply, errorOf } from '../routing/frames.ts'
import type { MultiOperation } from '../routing/multi-operations.ts'
import { askOwner } from './group-requests.ts'

const terminatorBytes = 9
/** No further unit is read once the reply has this size, or that of `jute.maxbuffer` if it is more. Each group has the same limit. */
const replyBytesMax = 16 * 1_048_576

/** @param bytes those that the operations refer to. They are read before the task first waits. */
export function* readAcrossUnits(
  session: ClientSession,
  bytes: Uint8Array,
  operations: readonly MultiOperation[],
): Task<Uint8Array> {
  // Compatibility: `multiRead.maxResponseBytes` applies to each run, which its group checks.
  const { operationsMax } = multiReadLimits(session.shared.options, session.isKeeperClient)
  if (operations.length > operationsMax) return emptyReply(ErrorCode.BadArguments)
  const bytesMax = Math.max(
    session.isKeeperClient ? keeperResultBytesMax : replyBytesMax,
    session.shared.options.juteMaxBuffer,
  )
  const out = beginReply()
  for (const { unit, request } of runsOf(bytes, operations)) {
    if (out.position > bytesMax) return emptyReply(ErrorCode.SystemError)
    const reply = yield* askOwner(session, unit, request)
    if (errorOf(reply) !== ErrorCode.Ok) return reply
    out.writeBytes(reply, replyHeaderLength, reply.length - terminatorBytes)
  }
  writeMultiHeader(out, -1, true, -1)
  return out.written()
}

function runsOf(
  bytes: Uint8Array,
  operations: readonly MultiOperation[],
): { readonly unit: string | undefined; readonly request: Uint8Array }[] {
  const runs = []
  let start = operations[0]!.start
  for (const [at, { unit, end }] of operations.entries()) {
    if (at + 1 < operations.length && operations[at + 1]!.unit === unit) continue
    const writer = new JuteWriter(8 + end - start + terminatorBytes)
    writer.writeInt(0)
    writer.writeInt(OpCode.multiRead)
    writer.writeBytes(bytes, start, end)
    writeMultiHeader(writer, -1, true, -1)
    runs.push({ unit, request: writer.written() })
    start = end
  }
  return runs
}
