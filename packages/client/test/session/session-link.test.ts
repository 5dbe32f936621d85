import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { saslToken } from '@quorate/protocol/client/client-records'
import { moveNotice } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ZooKeeperOptions } from '../../src/index.ts'
import { callerOf } from '../../src/calls/caller.ts'
import { setClient, useClient, world, zk } from '../support/fake-client.ts'
import { typesOf } from '../support/fake-world.ts'
import { settled } from '../support/settled.ts'

useClient('a,b,c')

const session = { outcomes: { writesMax: 256, zxid: 1 } }
const refusal = { id: 0n, timeOut: 0 }
const askToMove = () => world.reply(Xid.move, { body: encode(moveNotice, { isFinal: true }) })

function assertNothingLeft(): void {
  assert.deepEqual([world.links.filter(({ isClosed }) => !isClosed), world.alarmCount], [[], 0])
}

async function write(): Promise<ReturnType<typeof settled>> {
  await world.connect(zk, session)
  const written = settled(zk.set('/a', '.'.repeat(100)))
  await world.settle()
  return written
}

describe('a client with an unanswered write leaves no call, socket or timer', () => {
  for (const onExpired of ['end', 'renew'] as const)
    for (const end of ['close', 'handOver'] as const)
      for (const [phase, reach] of Object.entries({
        'on its connection': () => {},
        'before a move': askToMove,
        'between dials': () => world.dropConnection(0),
        'in a dial': () => world.dropConnection(100),
        'after an expiry': () => world.loseSession(),
        'between outcome queries': async () => {
          await world.replaceSession(session)
          await world.replyToNext({ err: ErrorCode.ThrottledOp })
          await world.settle()
        },
      }))
        it(`if it ends by ${end} ${phase} (${onExpired})`, async () => {
          setClient('a,b,c', { onExpired })
          const written = await write()
          await reach()
          const added = settled(zk.addAuth('digest', 'a:a'))
          settled(zk[end]({ signal: AbortSignal.abort() }))
          await world.advance(0)
          const late = settled(zk.addAuth('digest', 'b:b'))
          await world.settle()
          assert.equal(written.error?.applied, 'unknown')
          assert.ok(added.error && late.error)
          assertNothingLeft()
        })
})

describe('a closing client', () => {
  it('sends no call or credential after its last request', async () => {
    await world.connect(zk)
    void zk.close()
    await assert.rejects(zk.delete('/a'), { code: 'Closed' })
    await assert.rejects(zk.addAuth('digest', 'a:a'), { code: 'Closed' })
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.closeSession])
  })

  it('starts no outcome query for a session that has just expired', async () => {
    const written = await write()
    await world.dropConnection(100)
    world.lastLink.accept(refusal)
    await zk.close({ deadlineMs: 0 })
    await world.settle()
    assert.equal(written.error?.code, 'SessionExpired')
    assertNothingLeft()
  })

  it('waits for a connection until its deadline', async () => {
    const written = await write()
    await world.dropConnection(0)
    void zk.close({ deadlineMs: 20_000 })
    await world.advance(19_000)
    assert.deepEqual(written, {})
  })

  it('waits for its calls again once it has reconnected', async () => {
    await write()
    await world.dropConnection(100)
    void zk.close()
    await world.accept(session)
    await world.advance(15_000)
    await world.dropConnection(0)
    assert.equal(zk.state, 'disconnected')
  })

  it('leaves no timer if its last call ends without a connection', async () => {
    settled(zk.get('/a', { deadlineMs: 100 }))
    void zk.close()
    await world.advance(200)
    assertNothingLeft()
  })

  it('ends its session although a move waits, and leaves no timer of a second close', async () => {
    await world.connect(zk, session)
    settled(zk.get('/a', { deadlineMs: 100 }))
    await world.sentRequests()
    await world.advance(200)
    await askToMove()
    void zk.close()
    void zk.close({ deadlineMs: 5_000 })
    callerOf(zk).shared.session.abandon('/lock')
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.closeSession])
    await world.dropConnection(0)
    await zk.close({ deadlineMs: 5_000 })
    assert.equal(zk.state, 'closed')
    assertNothingLeft()
  })
})

describe('an abandoned session', () => {
  it('expires once, without closing, and refuses later calls', async () => {
    await world.connect(zk, session)
    await world.dropConnection(0)
    callerOf(zk).shared.session.abandon('/lock')
    callerOf(zk).shared.session.abandon('/other')
    await assert.rejects(zk.get('/a'), { code: 'SessionExpired', message: /delete \/lock/ })
    assertNothingLeft()
  })

  it('asks for the outcomes of its writes, which no longer count as pending', async () => {
    setClient('a', { pendingBytesMax: 100 })
    const written = await write()
    const drained = zk.drained()
    callerOf(zk).shared.session.abandon('/lock')
    await drained
    await world.settle()
    await world.accept(session)
    assert.deepEqual([written, typesOf(await world.sentRequests())], [{}, [OpCode.outcomes]])
  })
})

describe('a first connection', () => {
  const withSasl: ZooKeeperOptions<'utf8'> = { sasl: () => ({ answer: () => undefined }) }

  it('is not made for a call that is already aborted', async () => {
    await assert.rejects(zk.get('/a', { signal: AbortSignal.abort() }), { code: 'Aborted' })
    assertNothingLeft()
  })

  it('carries the name, and is tried elsewhere if a server gives no new session', async () => {
    setClient('a,b', { name: 'billing' })
    zk.connect()
    assert.equal(world.lastLink.accept(refusal).name, 'billing')
    await world.advance(100)
    assert.deepEqual([zk.state, world.links.length], ['connecting', 2])
  })

  it('fails its calls at the first refused login, without a warning', async () => {
    setClient('a,b,c', withSasl)
    const read = settled(zk.get('/a'))
    await world.accept()
    await world.replyToNext({ err: ErrorCode.AuthFailed })
    await world.settle()
    assert.deepEqual([read.error?.code, world.warnings], ['AuthFailed', []])
  })

  it('has no session to lose before its login, and warns only once', async () => {
    setClient('a', withSasl)
    await world.connect(zk)
    await world.advance(40_000)
    assert.equal(zk.state, 'idle')
    zk.connect()
    await world.advance(3_000)
    assert.equal(world.warnings.length, 1)
  })

  it('moves after its login if the server has asked for that', async () => {
    setClient('a,b', {
      sasl: () => ({
        isAsync: true as const,
        start: async () => new Uint8Array(1),
        answer: async () => undefined,
      }),
    })
    await world.connect(zk)
    await askToMove()
    await world.replyToNext({ body: encode(saslToken, { token: new Uint8Array(1) }) })
    await world.settle()
    assert.equal(world.links.length, 2)
  })
})

describe('a reconnection', () => {
  it('is traced', async () => {
    const types: string[] = []
    const connectionChanged = ({ type }: { type: string }) => types.push(type)
    Object.assign(world, { tracer: { stateChanged() {}, connectionChanged } })
    setClient('a')
    await world.connect(zk)
    await world.dropConnection(100)
    assert.deepEqual(types, ['dialing', 'connected', 'lost', 'dialing'])
  })

  it('warns if the onExpired function fails for good', async () => {
    const error = new Error('of the application')
    setClient('a', { onExpired: () => Promise.reject(error) })
    await world.connect(zk)
    await world.replaceSession({ id: 2n })
    assert.deepEqual(world.warnings, [error])
  })

  it('renews again after the onExpired function has failed with its session', async () => {
    const hook = Promise.withResolvers<void>()
    setClient('a', { onExpired: () => hook.promise })
    await world.connect(zk)
    await world.replaceSession({ id: 2n })
    await world.loseSession()
    hook.reject(new Error('of the application'))
    await world.settle()
    assert.deepEqual([zk.state, world.warnings], ['connecting', []])
  })

  it('forgets the session of a read-only server when it gives up', async () => {
    await world.connect(zk, { readOnly: true })
    await world.dropConnection(45_000)
    assert.deepEqual([zk.sessionId, world.warnings], [undefined, []])
  })

  it('is prompt again after a server has answered', async () => {
    await world.connect(zk)
    for (let round = 0; round < 5; round++) {
      settled(zk.get('/a'))
      await world.replyToNext({ err: ErrorCode.NoNode })
      await world.dropConnection(25)
      assert.equal(world.lastLink.isClosed, false)
      await world.accept()
    }
  })

  it('never ends for a renewing client whose session to take over is gone', async () => {
    setClient('a', {
      onExpired: 'renew',
      session: { id: 1n as SessionId, password: new Uint8Array(16) },
    })
    await world.connect(zk, refusal)
    await world.advance(45_000)
    assert.equal(zk.state, 'connecting')
  })
})

it('a write that is already aborted is not sent', async () => {
  await world.connect(zk)
  await assert.rejects(zk.delete('/a', { signal: AbortSignal.abort() }), { applied: 'no' })
  assert.deepEqual(await world.sentRequests(), [])
})

it('a reply wakes those who wait for fewer pending calls', async () => {
  setClient('a', { pendingMax: 1 })
  await write()
  const drained = settled(zk.drained())
  await world.replyToNext({ err: ErrorCode.NoNode })
  await world.settle()
  assert.ok('value' in drained)
})
