/** What an outcome query reveals to a client that has only computed the session's password. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { createRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import {
  createdPathsProof,
  outcomesRequest,
  type OutcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { decode } from '@quorate/protocol/jute/codec'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import type { ReplicaOptions } from '../../src/replica-options.ts'
import {
  authenticate,
  create,
  createDefaults,
  remove,
  setData,
  TestReplica,
} from '../replica-fixture.ts'

const { applied, unknown } = OutcomeState
const own: Acl = { perms: Perms.all, id: { scheme: 'auth', id: '' } }
const anyoneCreates: Acl = { perms: Perms.create, id: { scheme: 'world', id: 'anyone' } }

function scene(options: Partial<ReplicaOptions> = {}) {
  const world = new TestReplica(options)
  const owner = world.connectedClient()
  authenticate(owner, 'alice:secret')
  create(owner, '/private', { acl: [own] })
  const asker = world.client()
  asker.connect({ capabilities: Capability.outcomes })
  const id = owner.connection.sessionId
  const ask = (request: OutcomesRequest) =>
    asker.ask(OpCode.outcomes, outcomesRequest, {
      ended: { id, passwd: sessionPassword(id) },
      ...request,
    })
  /** The state of a write. With `paths`, the querying client claims that the write created them. */
  const stateOf = (xid: number, paths?: readonly string[]): number => {
    const proofs = paths && [createdPathsProof(paths)]
    return decode(outcomesResponse, ask({ questions: [{ xid, after: 0 }], proofs }).body)[0].state
  }
  return { world, owner, asker, id, ask, stateOf }
}

test('no kind of create reveals a name below an unreadable node', () => {
  const { owner, stateOf } = scene()
  const inMulti = { type: OpCode.create, path: '/private/c', ...createDefaults } as const
  const writes = [
    create(owner, '/private/a'),
    create(owner, '/private/a/below-an-open-node'),
    owner.ask(OpCode.create2, createRequest, { path: '/private/b', ...createDefaults }),
    owner.ask(OpCode.multi, multiRequest, [{ ...inMulti, path: '/open' }, inMulti]),
  ]
  for (const { xid, err } of writes) assert.deepEqual([err, stateOf(xid)], [0, unknown])
})

test('a client that takes the session over learns no more', () => {
  const { world, owner, id } = scene()
  const { xid } = create(owner, '/private/a')
  const thief = world.client()
  thief.connect({ sessionId: id, passwd: sessionPassword(id), capabilities: Capability.outcomes })
  const { body } = thief.ask(OpCode.outcomes, outcomesRequest, { questions: [{ xid, after: 0 }] })
  assert.deepEqual(decode(outcomesResponse, body), [
    { xid, state: unknown, zxid: 0, err: 0, body: null },
  ])
})

test('results that name no protected node are revealed', () => {
  const { owner, stateOf } = scene()
  const writes = [create(owner, '/open'), create(owner, '/open'), setData(owner, '/open', 'x')]
  for (const { xid } of writes) assert.equal(stateOf(xid), applied)
})

test('a client that may list the parent needs no proof', () => {
  const { owner, asker, stateOf } = scene()
  const { xid } = create(owner, '/private/a')
  authenticate(asker, 'alice:secret')
  assert.equal(stateOf(xid), applied)
})

test('deleting or replacing the parent does not reveal the name', () => {
  const { owner, asker, stateOf } = scene()
  const { xid } = create(owner, '/private/a')
  for (const path of ['/private/a', '/private']) remove(owner, path)
  assert.equal(stateOf(xid), unknown)
  create(asker, '/private')
  assert.equal(stateOf(xid), unknown)
  assert.equal(stateOf(xid, ['/private/a']), applied)
})

test('a client that may only create recovers its sequential node with a proof', () => {
  const { owner, stateOf } = scene()
  create(owner, '/inbox', { acl: [own, anyoneCreates] })
  const { xid } = create(owner, '/inbox/mail-', { flags: CreateMode.persistentSequential })
  assert.equal(stateOf(xid), unknown)
  assert.equal(stateOf(xid, ['/inbox/other-0000000000']), unknown)
  assert.equal(stateOf(xid, ['/inbox/mail-0000000000']), applied)
})

test('a proof is still valid after the query has waited for its fence', () => {
  const { owner, asker, ask } = scene()
  create(owner, '/inbox', { acl: [own, anyoneCreates] })
  const { xid } = create(asker, '/inbox/mail')
  const proofs = [createdPathsProof(['/inbox/mail'])]
  const { body } = ask({ ended: undefined, questions: [{ xid, after: 0 }], proofs })
  assert.equal(decode(outcomesResponse, body)[0].state, applied)
})

test('a name that ends in ten digits is not revealed as a sequence number', () => {
  const { owner, stateOf } = scene()
  const { xid } = create(owner, '/private/5550123456')
  assert.equal(stateOf(xid, ['/private/0000000000']), unknown)
})

test('one query tries only one proof for each write', () => {
  const { owner, ask } = scene()
  const question = { xid: create(owner, '/private/b').xid, after: 0 }
  const proofs = ['/private/a', '/private/b'].map((path) => createdPathsProof([path]))
  const answers = decode(outcomesResponse, ask({ questions: [question, question], proofs }).body)
  assert.deepEqual(
    answers.map(({ state }) => state),
    [unknown, unknown],
  )
})

test('with secret passwords, the computed one is refused and the right one reveals every result', () => {
  const passwd = new Uint8Array(16).fill(7)
  const { owner, id, ask } = scene({
    sessionPasswords: {
      areSecret: true,
      issue: () => passwd,
      accepts: (_id, given) => bytesEqual(given, passwd),
    },
  })
  const questions = [{ xid: create(owner, '/private/a').xid, after: 0 }]
  assert.equal(ask({ questions }).err, ErrorCode.NoAuth)
  const { body } = ask({ questions, ended: { id, passwd } })
  assert.equal(decode(outcomesResponse, body)[0].state, applied)
})
