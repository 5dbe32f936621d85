/** A bug in an engine or an authority fails an assertion before it reaches the tree or a client. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { Tree } from '@quorate/tree/tree'
import { ReplyOrder } from '../src/connection/reply-order.ts'
import { replicaDefaults } from '../src/replica-options.ts'
import { WritePipeline } from '../src/requests/write-pipeline.ts'
import type { OrderedRequest } from '../src/requests/write.ts'
import { Session, SessionTracker } from '../src/sessions/session-tracker.ts'
import { TestReplica } from './replica-fixture.ts'

function violates(message: RegExp): object {
  return { code: 'INVARIANT_VIOLATED', message }
}

function ignore(): void {}

const session = new Session(1n as SessionId, 4_000)
const write = { type: OpCode.createSession, session, xid: 0, timeMs: 0, identities: [] }

test('a leader applies only the delivery of its oldest proposal', () => {
  const tree = new Tree({ extendedTypesEnabled: false })
  tree.createSystemNodes()
  const proposals: Proposal[] = []
  const pipeline = new WritePipeline({
    tree,
    engine: {
      lastZxid: 0,
      nextZxid: () => proposals.length + 1,
      submit: ({ zxid, bytes }) => void proposals.push({ zxid, bytes: bytes.slice() }),
      planReconfiguration: () => 0,
    },
    options: { ...replicaDefaults, random: () => 0.5 },
    order: new ReplyOrder(ignore),
    listener: {
      sessionCreated: ignore,
      sessionClosed: ignore,
      sessionMoved: ignore,
      txnApplied: ignore,
    },
  })
  pipeline.createSession(write, 4_000)
  pipeline.createSession(write, 5_000)
  assert.throws(() => pipeline.deliver(proposals[1]), violates(/oldest proposal/))
  assert.equal(tree.lastZxid, 0)
  for (const proposal of proposals) pipeline.deliver(proposal)
  assert.throws(() => pipeline.deliver(proposals[1]), violates(/oldest proposal/))
})

test('a request cannot be answered twice', () => {
  const { connection } = new TestReplica().client()
  const order = new ReplyOrder(ignore)
  const ordinal = connection.requests.submit(write.type)
  const request: OrderedRequest = { ...write, connection, receivedAtMs: 0, ordinal }
  order.ready(request, ignore)
  assert.throws(() => order.ready(request, ignore), violates(/answered once/))
})

test('a closing session cannot be given an expiry time again', () => {
  const sessions = new SessionTracker(2_000)
  const closing = sessions.add(2n as SessionId, 4_000, 0)
  sessions.setClosing(closing)
  assert.throws(() => sessions.adopt(closing, 0), violates(/closing session/))
})
