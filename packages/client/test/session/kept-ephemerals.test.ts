/** Kept ephemeral nodes that are written or deleted as the session is lost, or while they are being restored. */
import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { createRequest, saslToken, statResponse } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MultiOp, multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import {
  type OutcomeAnswer,
  outcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import { encode } from '@quorate/protocol/jute/codec'
import { type SaslExchange, type SessionRenewal, ZooKeeper } from '../../src/index.ts'
import { type Reply, type SeenRequest, typesOf } from '../support/fake-world.ts'
import { pathBody, someStat, statBody } from '../support/records.ts'
import { settled } from '../support/settled.ts'
import { useClient, world, zk } from '../support/fake-client.ts'

const saslAnswer = encode(saslToken, { token: new Uint8Array(0) })
const outcomes = { writesMax: 256, zxid: 100 }

let renewals: SessionRenewal[]

useClient('a:1', { onExpired: 'renew' })
beforeEach(async () => {
  renewals = []
  zk.on('renewed', (renewal) => renewals.push(renewal))
  const created = zk.create('/k', 'first', { ephemeral: true, keep: true })
  world.lastLink.accept({ id: 1n, outcomes, capabilities: Capability.subtreeDeletes })
  await answered(OpCode.create, { body: pathBody('/k') })
  await created
})

async function answered(type: number, reply: Reply): Promise<SeenRequest> {
  const request = (await world.sentRequests()).find((one) => one.type === type)
  assert.ok(request !== undefined)
  await world.reply(request.xid, reply)
  return request
}

/** The server rejects the session, and grants a new one. */
async function renewed(id = 2n): Promise<void> {
  await world.settle()
  await world.replaceSession({ id, outcomes })
}

/** Answers the pending requests in order. */
async function answerEach(...replies: readonly Reply[]): Promise<void> {
  const requests = await world.sentRequests()
  assert.equal(requests.length, replies.length)
  for (const [at, { xid }] of requests.entries()) world.lastLink.reply(xid, replies[at])
  await world.settle()
}

/** Answers the new session's query for the outcome of the only unresolved write. */
function outcome(answer: Omit<OutcomeAnswer, 'xid'>, question: SeenRequest): Reply {
  const [{ xid }] = question.body(outcomesRequest).questions
  return { body: encode(outcomesResponse, [{ ...answer, xid }]) }
}

const applied = { state: OutcomeState.applied, zxid: 101, err: 0, body: null }

function dataOf(op: MultiOp | { readonly data: Uint8Array | null } | undefined): string {
  return op !== undefined && 'data' in op && op.data !== null ? Buffer.from(op.data).toString() : ''
}

describe('a kept ephemeral node', () => {
  it('comes back with the value that was written, although the caller reuses its Buffer', async () => {
    const value = Buffer.from('old')
    void zk.set('/k', value, { codec: 'bytes' })
    void zk.create('/l', value, { codec: 'bytes', ephemeral: true, keep: true })
    value.write('new')
    await answerEach({ body: statBody }, { body: pathBody('/l') })
    await renewed()
    const creates = await world.sentRequests()
    assert.deepEqual(
      creates.map((one) => dataOf(one.body(createRequest))),
      ['old', 'old'],
    )
  })

  it('is created after its parents with the value that its Buffer had at the call', async () => {
    const value = Buffer.from('old')
    void zk.create('/p/l', value, {
      codec: 'bytes',
      ephemeral: true,
      keep: true,
      createParents: true,
    })
    value.write('new')
    await answerEach({ err: ErrorCode.NoNode })
    await answerEach({ body: pathBody('/p') })
    const [create] = await world.sentRequests()
    assert.equal(dataOf(create.body(createRequest)), 'old')
  })

  it('does not come back when its deletion, lost with the session, is found to have been made', async () => {
    const deleted = settled(zk.delete('/k'))
    await renewed()
    const requests = world.lastLink.requests()
    assert.deepEqual(typesOf(requests), [OpCode.outcomes])
    world.lastLink.reply(requests[0].xid, outcome(applied, requests[0]))
    await world.advance(1000)
    assert.ok('value' in deleted)
    assert.deepEqual(world.lastLink.requests(), [])
    assert.deepEqual(renewals[0]?.unrestored, [])
  })

  it('comes back with the value whose write was lost with the session, and had been made', async () => {
    const set = settled(zk.set('/k', 'second'))
    await renewed()
    const question = world.lastLink.requests().find(({ type }) => type === OpCode.outcomes)
    assert.ok(question !== undefined)
    world.lastLink.reply(question.xid, outcome({ ...applied, body: statBody }, question))
    const created = await answered(OpCode.create, { body: pathBody('/k') })
    assert.ok('value' in set)
    assert.equal(dataOf(created.body(createRequest)), 'second')
  })

  for (const err of [ErrorCode.Ok, ErrorCode.NoNode])
    it(`stays away when this client deletes it while it is put back (${err})`, async () => {
      await renewed()
      const deleted = settled(zk.delete('/k'))
      await answerEach({ err: ErrorCode.NodeExists }, { err })
      await answerEach({ err: ErrorCode.NoNode })
      assert.equal(deleted.error?.code, err === ErrorCode.Ok ? undefined : 'NoNode')
      await world.advance(1000)
      assert.deepEqual(world.lastLink.requests(), [])
      assert.deepEqual(renewals[0]?.unrestored, [])
    })

  it('follows its predecessor with the value that this client writes while it is put back', async () => {
    await renewed()
    void settled(zk.set('/k', 'second'))
    await answerEach({ err: ErrorCode.NodeExists }, { body: statBody })
    await answerEach({ body: encode(statResponse, { stat: { ...someStat, ephemeralOwner: 1n } }) })
    await world.advance(100)
    const [again] = await world.sentRequests()
    assert.equal(again.type, OpCode.create)
    assert.equal(dataOf(again.body(createRequest)), 'second')
  })

  it('waits for what a session before the last one left, too', async () => {
    await renewed()
    await renewed(3n)
    await answered(OpCode.create, { err: ErrorCode.NodeExists })
    const stat = { ...someStat, ephemeralOwner: 1n }
    await answered(OpCode.exists, { body: encode(statResponse, { stat }) })
    await world.advance(100)
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.create])
  })

  it('is given up when a node stands in its place that this client may not look at', async () => {
    await renewed()
    await answerEach({ err: ErrorCode.NodeExists })
    await answerEach({ err: ErrorCode.NoAuth })
    assert.deepEqual(
      renewals[0]?.unrestored.map(({ path, error }) => [path, error.code]),
      [['/k', 'NodeExists']],
    )
  })

  it('comes back though the first server that is asked refuses its client', async () => {
    const answers = [true, false, true]
    const sasl = (): SaslExchange => ({
      answer() {
        if (!answers.shift()) throw new Error('the server does no SASL')
        return undefined
      },
    })
    const other = new ZooKeeper('a:1,b:1', { onExpired: 'renew', sasl }, world)
    other.on('renewed', (renewal) => renewals.push(renewal))
    const created = other.create('/k', 'x', { ephemeral: true, keep: true })
    world.lastLink.accept({ id: 3n })
    await answered(OpCode.sasl, { body: saslAnswer })
    await answered(OpCode.create, { body: pathBody('/k') })
    await created
    await world.loseSession()
    for (let i = 0; i < 2; i++) {
      world.lastLink.accept({ id: 4n })
      await answered(OpCode.sasl, { body: saslAnswer })
      await world.advance(100)
    }
    await answered(OpCode.create, { body: pathBody('/k') })
    assert.deepEqual(renewals[0]?.unrestored, [])
  })

  it('waits for a server that takes changes', async () => {
    const other = new ZooKeeper('a:1', { onExpired: 'renew', readOnly: true }, world)
    other.on('renewed', (renewal) => renewals.push(renewal))
    const created = other.create('/k', 'x', { ephemeral: true, keep: true })
    world.lastLink.accept({ id: 3n })
    await answered(OpCode.create, { body: pathBody('/k') })
    await created
    await world.loseSession()
    // Without a quorum, the server grants a local session and accepts no writes.
    world.lastLink.accept({ id: 4n, readOnly: true })
    await answerEach({ err: ErrorCode.NotReadOnly })
    await world.dropConnection(100)
    world.lastLink.accept({ id: 5n })
    await world.advance(100)
    await answered(OpCode.create, { body: pathBody('/k') })
    assert.deepEqual(
      renewals.map(({ sessionId, unrestored }) => [sessionId, unrestored]),
      [[5n, []]],
    )
  })
})

const noNode = { err: ErrorCode.NoNode }
const nodeExists = { err: ErrorCode.NodeExists }
const leftOver = { body: encode(statResponse, { stat: { ...someStat, ephemeralOwner: 1n } }) }
const keep = (path: string) => zk.create(path, '', { ephemeral: true, keep: true })

describe('the restoration of a kept node', () => {
  for (const [what, call, reply] of [
    ['a refused delete', () => zk.delete('/k'), { err: ErrorCode.BadVersion }],
    ['a refused write', () => zk.set('/k', 'other'), noNode],
    ['a write to another node', () => zk.set('/l', 'other'), { body: statBody }],
    [
      'a failed transaction',
      () => zk.transaction().delete('/k').commit(),
      { body: encode(multiResponse, [{ type: -1, err: ErrorCode.BadVersion }]) },
    ],
  ] as const)
    it(`ignores ${what}, and precedes later calls`, async () => {
      settled(call())
      await answerEach(reply)
      await world.dropConnection(100)
      world.lastLink.accept({ id: 0n, timeOut: 0 })
      void zk.get('/k')
      await world.accept({ id: 2n })
      const requests = await world.sentRequests()
      assert.deepEqual(typesOf(requests), [OpCode.create, OpCode.getData])
      assert.equal(dataOf(requests[0].body(createRequest)), 'first')
    })

  for (const [code, retries] of [
    ['NoNode', []],
    ['QuotaExceeded', [{ body: pathBody('/k') }]],
  ] as const)
    it(`reports ${code}, and ${retries.length > 0 ? 'continues after a pause' : 'ends for good'}`, async () => {
      await renewed()
      await answerEach({ err: ErrorCode[code] })
      assert.deepEqual([renewals[0].unrestored[0].error.code, world.warnings.length], [code, 1])
      await answerEach()
      await world.advance(100)
      await answerEach(...retries)
      await renewed(3n)
      assert.equal((await world.sentRequests()).length, retries.length)
    })

  it('continues if the server is too busy to show the existing node', async () => {
    await renewed()
    await answerEach(nodeExists)
    await answerEach({ err: ErrorCode.ThrottledOp })
    await world.advance(100)
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.create])
  })

  it('waits for a predecessor after another node has been restored', async () => {
    void keep('/l')
    await answerEach({ body: pathBody('/l') })
    await renewed()
    await answerEach({ body: pathBody('/k') }, nodeExists)
    await answerEach(leftOver)
    await world.advance(100)
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.create])
  })

  it('stops with the client, and calls no listener', async () => {
    await renewed()
    await answerEach(nodeExists)
    await world.dropConnection(0)
    await zk.close({ deadlineMs: 0 })
    await world.settle()
    assert.deepEqual([renewals, world.warnings, world.alarmCount], [[], [], 0])
  })
})

const lists = async (path: string): Promise<boolean> => {
  void zk.delete(path, { recursive: true })
  return typesOf(await world.sentRequests()).includes(OpCode.getChildren)
}

it('a recursive delete lists its nodes only if some may be kept', async () => {
  void keep('/p/l')
  const [{ xid }] = await world.sentRequests()
  assert.ok(await lists('/p'))
  await world.reply(xid, { body: pathBody('/p/l') })
  assert.deepEqual([await lists('/p'), await lists('/k'), await lists('/q')], [true, true, false])
})
