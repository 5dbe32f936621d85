/** Answers the requests that no single group can. Each runs alone on its connection. */
import { historyRequest } from '@quorate/protocol/client/change-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { deleteSubtreeRequest } from '@quorate/protocol/client/large-tree-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { outcomesRequest } from '@quorate/protocol/client/outcome-records'
import { forgetReply, subtreeHistoryRequest } from '@quorate/protocol/client/subtree-records'
import { type Codec, string } from '@quorate/protocol/jute/codec'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { answerHistory } from '../changes/node-history.ts'
import { answerSubtreeHistory } from '../changes/subtree-history.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { RequestQueue } from '../connection/request-queue.ts'
import type { Task } from '../connection/tasks.ts'
import type { WatchRouter } from '../connection/watch-router.ts'
import { copyOf, emptyReply, failedMultiReply, replyFrame } from '../routing/frames.ts'
import { firstCrossing, type MultiOperation } from '../routing/multi-operations.ts'
import type { Request } from '../routing/request.ts'
import { decodeRestoredWatches } from '../watches/watch-restoration.ts'
import { readAcrossUnits } from './multi-read.ts'
import { answerOutcomes } from './outcome-query.ts'
import { deleteSubtreeStep } from './subtree-step.ts'
import { countAllChildren, listEphemerals } from './tree-queries.ts'

export interface CompositeParts {
  readonly watches: WatchRouter
  readonly requests: RequestQueue
  readonly session: ClientSession
  readonly nextHeaderZxid: () => Zxid
}

/** @returns the reply */
export function* answerComposite(
  { watches, requests, session, nextHeaderZxid }: CompositeParts,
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
    case OpCode.outcomes:
      return yield* withRecord(outcomesRequest, body, (asked) =>
        answerOutcomes(session, asked, nextHeaderZxid),
      )
    case OpCode.deleteSubtree:
      return yield* withRecord(deleteSubtreeRequest, body, (step) =>
        deleteSubtreeStep(session, request.xid, step),
      )
    case OpCode.getHistory:
      return yield* withRecord(historyRequest, body, (asked) => answerHistory(session, asked))
    case OpCode.getSubtreeHistory:
      return yield* withRecord(subtreeHistoryRequest, body, (asked) =>
        answerSubtreeHistory(session, asked),
      )
    case OpCode.forgetHistory: {
      const reply = session.shared.options.forget?.(session.connection, body.readString() ?? '')
      return reply ? replyFrame(forgetReply, reply) : emptyReply(ErrorCode.Unimplemented)
    }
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
      return yield* withRecord(string, body, (text) => askAdmin(session, text))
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

/** Answers a malformed record with MarshallingError. */
export function* withRecord<Body>(
  codec: Codec<Body>,
  body: JuteReader,
  answer: (record: Body) => Task<Uint8Array>,
): Task<Uint8Array> {
  let record: Body
  try {
    // The connection reuses its input buffer.
    record = codec.decode(
      body.reset(copyOf(body.bytes, body.position, body.end), 0, body.remaining),
    )
  } catch (error) {
    if (error instanceof JuteError) return emptyReply(ErrorCode.MarshallingError)
    throw error
  }
  return yield* answer(record)
}

function* askAdmin({ shared, tasks, identities }: ClientSession, text: string): Task<Uint8Array> {
  const reply = yield* tasks.wait<string | number>((done) =>
    shared.admin!({ text, identities }, done),
  )
  return typeof reply === 'string' ? replyFrame(string, reply) : emptyReply(reply)
}
