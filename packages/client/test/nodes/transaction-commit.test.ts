import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  multiRequest,
  multiResponse,
  type MultiResult,
} from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { outcomesResponse, OutcomeState } from '@quorate/protocol/client/outcome-records'
import { encode } from '@quorate/protocol/jute/codec'
import type { Reply } from '../support/fake-world.ts'
import { useClient, world, zk } from '../support/fake-client.ts'

const outcomes = { writesMax: 256, zxid: 0 }
const keeperServer = { capabilities: Capability.keeperApi, outcomes }

useClient('a:1')

/** Answers the next request, which must be a multi of one operation with this type. */
async function answer(type: number, reply: Reply): Promise<void> {
  const [request] = await world.sentRequests()
  assert.deepEqual(
    request.body(multiRequest).map((op) => op.type),
    [type],
  )
  await world.reply(request.xid, reply)
}

function result(only: MultiResult): Reply {
  return { body: encode(multiResponse, [only]) }
}

const created = result({ type: OpCode.create, path: '/a' })
const exists = result({ type: -1, err: ErrorCode.NodeExists })
const missing = result({ type: -1, err: ErrorCode.NoNode })

describe('createIfAbsent on a server without Keeper operations', () => {
  beforeEach(() => world.connect(zk))

  it('creates a node that vanishes between two attempts', async () => {
    const committed = zk.transaction().createIfAbsent('/a').commit()
    await answer(OpCode.create, exists)
    await answer(OpCode.check, missing)
    await answer(OpCode.create, created)
    assert.deepEqual(await committed, [undefined])
  })

  it('gives up when the node has vanished ten times', async () => {
    const committed = zk.transaction().createIfAbsent('/a').commit()
    const refused = assert.rejects(committed, { code: 'NodeExists', applied: 'no', index: 0 })
    for (let round = 0; round < 10; round++) {
      await answer(OpCode.create, exists)
      await answer(OpCode.check, missing)
    }
    await answer(OpCode.create, exists)
    await refused
  })

  it('has one deadline for all attempts', async () => {
    const committed = zk.transaction().createIfAbsent('/a').commit({ deadlineMs: 100 })
    const refused = assert.rejects(committed, { code: 'OperationTimeout' })
    await world.advance(60)
    await answer(OpCode.create, exists)
    await world.advance(60)
    await refused
  })
})

describe('a conditional transaction on a server with Keeper operations', () => {
  beforeEach(() => world.connect(zk, keeperServer))

  it('falls back if the leader lacks them', async () => {
    const committed = zk.transaction().createIfAbsent('/a').commit()
    await answer(OpCode.createIfNotExists, { err: ErrorCode.Unimplemented })
    await answer(OpCode.create, created)
    await committed
  })

  it('falls back if it has to be resent to a server without them', async () => {
    const committed = zk.transaction().createIfAbsent('/a').commit()
    const checked = zk.transaction().checkAbsent('/b').commit()
    const refused = assert.rejects(checked, { code: 'Unimplemented', message: /keeperApi/ })
    const lost = await world.sentRequests()
    await world.dropConnection(1000)
    await world.accept({ outcomes })
    const state = OutcomeState.neverApplied
    const answers = lost.map(({ xid }) => ({ xid, state, zxid: 0, err: 0, body: null }))
    await world.replyToNext({ body: encode(outcomesResponse, answers) })
    await answer(OpCode.create, created)
    await Promise.all([committed, refused])
  })

  it('is not sent again if its outcome is unknown', async () => {
    const committed = zk.transaction().createIfAbsent('/a').commit()
    const refused = assert.rejects(committed, { code: 'ConnectionLoss', applied: 'unknown' })
    await world.sentRequests()
    await world.dropConnection(1000)
    await world.accept()
    await refused
    assert.deepEqual(await world.sentRequests(), [])
  })
})
