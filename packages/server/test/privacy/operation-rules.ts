/** What each extension of the client protocol does for a client without a verified login. A new operation needs a row here. */
import {
  changePage,
  ChangePageFlag,
  ChangeRequestFlag,
  ChangeScope,
  changesRequest,
  historyRequest,
  pushedChangePage,
} from '@quorate/protocol/client/change-records'
import { authPacket, pathRecord, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import {
  childrenPageRequest,
  deleteSubtreeRequest,
  deleteSubtreeResponse,
} from '@quorate/protocol/client/large-tree-records'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { outcomesRequest } from '@quorate/protocol/client/outcome-records'
import { forgetReply, subtreeHistoryRequest } from '@quorate/protocol/client/subtree-records'
import { type Codec, decode, encode, int, string } from '@quorate/protocol/jute/codec'
import { errorName } from '@quorate/protocol/client/error-code'
import { pathLimitRequest } from '@quorate/protocol/client/keeper-records'
import { OpCode, type OpName } from '@quorate/protocol/client/op-code'
import { cursorAt, encodeCursor } from '@quorate/replica/change-streams/serving/cursor'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'
import * as keeper from '../../../replica/test/keeper/keeper-fixture.ts'

export interface OperationRule {
  readonly statement: string
  /** The records of the requests to try. */
  readonly requests: (path: string) => readonly Uint8Array[]
  /** The distinct outcomes of these requests on {@link closedPath}. */
  readonly onClosed: readonly string[]
  /** Those on a partitioned server, if they differ. */
  readonly onClosedUnit?: readonly string[]
  /** The setting without which the operation is unknown. */
  readonly needs?: 'quorate.keeperApi' | 'quorate.partitions'
  readonly deletes?: boolean
  /** The outcome in a reply without an error. Default: `Ok`. */
  readonly outcomeOf?: (body: Uint8Array) => string
}

/** It and its child admit only the administrator. Anyone may list its parent, but not change it. */
export const closedPath = '/t/closed'

const joined = (...parts: Uint8Array[]): Uint8Array => Buffer.concat(parts)
const json = (call: object): Uint8Array => encode(string, JSON.stringify(call))
const refused = ['NoAuth']
const needs = 'quorate.keeperApi'

function keeperList(type: number): OperationRule {
  return {
    statement: 'It lists only what getChildren and getData would show.',
    needs,
    requests: (path) => [
      encode(keeper.readRecord, { type, path, withStats: true, withData: true }),
    ],
    onClosed: refused,
  }
}

function keeperWrite(statement: string, of: (path: string) => MultiOp): OperationRule {
  const requests = (path: string): Uint8Array[] => [encode(keeper.alone, of(path))]
  return { statement, needs, requests, onClosed: refused }
}

export const rulesByOperation: Readonly<Partial<Record<OpName, OperationRule>>> = {
  filteredList: keeperList(OpCode.filteredList),
  listWithData: keeperList(OpCode.listWithData),
  listRecursive: keeperList(OpCode.listRecursive),
  checkNotExists: keeperWrite(
    'It needs READ on a node that exists, as exists does.',
    keeper.checkNotExists,
  ),
  checkStat: keeperWrite('It needs READ, as a check does.', (path) => keeper.checkStat(path)),
  createIfNotExists: keeperWrite('It needs CREATE on the parent, as a create does.', (path) =>
    keeper.createIfNotExists(`${path}/new`.replace('//', '/')),
  ),
  tryRemove: {
    ...keeperWrite('It needs DELETE on the parent, as a delete does.', keeper.tryRemove),
    // A data group finds that the node has children before the root group checks the parent's ACL. Nothing is removed.
    onClosedUnit: ['Ok'],
    deletes: true,
  },
  removeRecursive: {
    ...keeperWrite("It needs DELETE on each node's parent.", keeper.removeRecursive),
    deletes: true,
  },
  linearizableRead: {
    statement: 'It shows what the read within it shows.',
    requests: (path) =>
      [OpCode.getData, OpCode.getChildren].map((type) =>
        joined(encode(int, type), encode(pathWatchRequest, { path, watch: false })),
      ),
    onClosed: refused,
  },
  outcomes: {
    statement: "It tells of the session's own writes, or of those of one whose password it has.",
    requests: () => [encode(outcomesRequest, { questions: [] })],
    onClosed: ['Ok'],
  },
  getNodeType: {
    statement: 'It needs READ.',
    requests: (path) => [encode(pathRecord, { path })],
    onClosed: refused,
  },
  getNode: {
    statement: 'It shows what getData and getACL would.',
    requests: (path) => [encode(pathLimitRequest, { path, limit: 1_000 })],
    onClosed: refused,
  },
  getChildrenPage: {
    statement: 'It lists what getChildren would.',
    requests: (path) => [encode(childrenPageRequest, { path, after: '', limit: 100 })],
    onClosed: refused,
  },
  deleteSubtree: {
    statement: 'It needs what listing and deleting each node would, and names no hidden node.',
    requests: (path) => [encode(deleteSubtreeRequest, { path, version: -1, limit: 100 })],
    outcomeOf: (body) => (decode(deleteSubtreeResponse, body).refusal ? 'NoAuth' : 'Ok'),
    onClosed: refused,
    deletes: true,
  },
  partition: {
    statement: 'No client may send it.',
    requests: () => [json({})],
    onClosed: ['Unimplemented'],
  },
  partitionAdmin: {
    statement:
      'It lists only units that getChildren would show, without their sizes, and moves none.',
    needs: 'quorate.partitions',
    requests: () => [
      json({ type: 'overview' }),
      json({ type: 'units' }),
      json({ type: 'move', unit: closedPath, to: 1 }),
    ],
    outcomeOf: (body) => (/"unit":[^}]*"nodeCount":\d/.test(decode(string, body)) ? 'sized' : 'Ok'),
    onClosed: ['Ok', 'NoAuth'],
  },
  readChanges: {
    statement: 'It lists what a walk would show, and continues only from a signed cursor.',
    requests: (path) =>
      [null, encodeCursor(cursorAt({ zxid: 0, digestHigh: 0, digestLow: 1_371_985_504 }))].map(
        (cursor) =>
          encode(changesRequest, {
            streamId: 1,
            path,
            scope: ChangeScope.subtree,
            flags: ChangeRequestFlag.lists,
            cursor,
          }),
      ),
    outcomeOf: (body) => (decode(changePage, body).status === 0 ? 'Ok' : 'refused'),
    onClosed: ['Ok', 'refused'],
  },
  getHistory: {
    statement: 'It needs a verified login.',
    requests: (path) => [encode(historyRequest, { path, before: null, limit: 100 })],
    onClosed: refused,
  },
  getSubtreeHistory: {
    statement: 'It needs a verified login.',
    requests: (path) =>
      [0, 1, 2].map((group) =>
        encode(subtreeHistoryRequest, { path, before: null, group, sinceMs: 0 }),
      ),
    onClosed: refused,
  },
  forgetHistory: {
    statement: "It needs a verified login, because it takes away the administrator's undo.",
    requests: (path) => [encode(pathRecord, { path })],
    outcomeOf: (body) => decode(forgetReply, body).code,
    onClosed: refused,
  },
}

interface Reply {
  readonly outcome: string
  readonly text: string
}

const rawRecord: Codec<Uint8Array> = {
  encode: (out, bytes) => out.writeBytes(bytes),
  decode: (reader) => reader.bytes,
}
/** These change the handshake or the replies, and offer no operation. */
const unannounced = new Set(['partitioned', 'named', 'keeperReplies', 'moves'])
const capabilities = Object.entries(Capability)
  .filter(([name]) => !unannounced.has(name))
  .reduce((all, [, bit]) => all | bit, 0)

/** Sends each of the rule's requests in a session that has a made-up `digest` identity. An unknown operation ends a connection. */
export async function askAnonymously(port: number, name: OpName, path: string): Promise<Reply[]> {
  const { requests, outcomeOf = () => 'Ok' } = rulesByOperation[name]!
  const replies: Reply[] = []
  for (const request of requests(path)) {
    const session = await RawSession.open(port, { capabilities })
    const auth = { type: 0, scheme: 'digest', auth: Buffer.from('admin:made up') }
    await session.call(OpCode.auth, authPacket, auth)
    // A request to forget is repeated until its outcome is known.
    await until(async () => {
      let { err, body } = await session.call(OpCode[name], rawRecord, request)
      if (name === 'readChanges' && err === 0) body = await finalPage(session, body)
      const outcome = err === 0 ? outcomeOf(body) : errorName(err)!
      if (outcome === 'pending') return false
      replies.push({ outcome, text: Buffer.from(body).toString('latin1') })
      return true
    })
    session.abandon()
  }
  return replies
}

async function finalPage(session: RawSession, page: Uint8Array): Promise<Uint8Array> {
  if ((decode(changePage, page).flags & ChangePageFlag.pending) === 0) return page
  const { body } = await session.reply()
  return finalPage(session, encode(changePage, decode(pushedChangePage, body).page))
}
