/** Answers the requests that no single group can. Each runs alone on its connection. */
import {
  assertInvariant,
  ErrorCode,
  JuteError,
  type JuteReader,
  OpCode,
  string,
} from '@quorate/protocol'
import type { ClientSession } from '../connection/client-session.ts'
import type { RequestQueue } from '../connection/request-queue.ts'
import type { Task } from '../connection/tasks.ts'
import type { WatchRouter } from '../connection/watch-router.ts'
import { emptyReply, failedMultiReply, replyFrame } from '../routing/frames.ts'
import { firstCrossing, type MultiOperation } from '../routing/multi-operations.ts'
import type { Request } from '../routing/request.ts'
import { decodeRestoredWatches } from '../watches/watch-restoration.ts'
import { readAcrossUnits } from './multi-read.ts'
import { countAllChildren, listEphemerals } from './tree-queries.ts'

/** @returns the reply */
export function* answerComposite(
  watches: WatchRouter,
  requests: RequestQueue,
  session: ClientSession,
  request: Request,
): Task<Uint8Array> {
  if (request.isMalformedRead) return emptyReply(ErrorCode.MarshallingError)
  const frame = requests.frameOf(request)
  const body = requests.bodyOf(request)
  switch (request.operation) {
    case OpCode.multi:
      return refuseMulti(session, requests.operationsOf(request))
    case OpCode.multiRead:
      return yield* readAcrossUnits(session, body.bytes, requests.operationsOf(request))
    case OpCode.getAllChildrenNumber:
      return yield* countAllChildren(session, body.readString() || '/', frame)
    case OpCode.getEphemerals:
      return yield* listEphemerals(session, body.readString() ?? '', frame)
    case OpCode.addWatch:
      return yield* watches.addRecursive(request.watch!, frame)
    case OpCode.removeWatches:
      return yield* watches.removeRecursive(request.watch!, frame)
    case OpCode.setWatches:
    case OpCode.setWatches2: {
      const restored = decodeRestoredWatches(body, request.type, session.shared.patterns)
      if (restored === undefined) return emptyReply(ErrorCode.MarshallingError)
      return yield* watches.restore(request.type, restored)
    }
    default:
      assertInvariant(
        request.type === OpCode.partitionAdmin,
        'every composite request is known',
        request.type,
      )
      return yield* askAdmin(session, body)
  }
}

/** Compatibility: a multi must stay within one unit, or outside all units. Otherwise a move could break an application that works. */
function refuseMulti(session: ClientSession, operations: readonly MultiOperation[]): Uint8Array {
  session.shared.counters.refusedMultis++
  return failedMultiReply(
    { count: operations.length, index: firstCrossing(operations) },
    ErrorCode.BadArguments,
  )
}

function* askAdmin(
  { shared, tasks, identities }: ClientSession,
  body: JuteReader,
): Task<Uint8Array> {
  let text: string
  try {
    text = string.decode(body)
  } catch (error) {
    if (error instanceof JuteError) return emptyReply(ErrorCode.MarshallingError)
    throw error
  }
  const reply = yield* tasks.wait<string | number>((done) =>
    shared.admin!({ text, identities }, done),
  )
  return typeof reply === 'string' ? replyFrame(string, reply) : emptyReply(reply)
}
