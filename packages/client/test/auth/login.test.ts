import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { authPacket } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { AuthSource } from '../../src/index.ts'
import { useConnectedClient, world, zk } from '../support/fake-client.ts'
import { settled } from '../support/settled.ts'

const timeout = 30_000
let events: string[]

useConnectedClient('a', { timeout, onExpired: 'renew' })
beforeEach(() => {
  const seen: string[] = (events = [])
  zk.on('state', ({ state }) => seen.push(state))
  zk.on('unreachable', ({ code }) => seen.push(code))
})

async function add(auth: AuthSource): Promise<void> {
  const added = zk.addAuth('digest', auth)
  await world.replyToNext({})
  await added
}

/** Accepts the next dial, and answers its login. @returns the secrets that it presented */
async function attempt(err = 0): Promise<string[]> {
  await world.untilRedialled()
  await world.accept()
  const requests = world.lastLink.requests()
  for (const { type } of requests) {
    assert.equal(type, OpCode.auth)
    await world.reply(Xid.auth, { err })
  }
  return requests.map((request) => utf8Decode(request.body(authPacket).auth!))
}

const brokenSources: Record<string, () => Promise<string>> = {
  throws() {
    throw new Error('no vault')
  },
  rejects: () => Promise.reject(new Error('no vault')),
  hangs: () => new Promise(() => {}),
}

for (const [name, broken] of Object.entries(brokenSources))
  describe(`a function that ${name}`, () => {
    it('fails the first addAuth', async () => {
      const added = settled(zk.addAuth('digest', broken))
      await world.advance(timeout / 3)
      assert.equal(added.error?.code, 'AuthFailed')
    })

    it('is reported on a later connection, and called again', async () => {
      const sources = [() => 'app:1', broken, () => 'app:2']
      await add(() => sources.shift()!())
      world.lastLink.break()
      assert.deepEqual(await attempt(), [])
      while (!world.lastLink.isClosed) await world.advance(100)
      assert.deepEqual(await attempt(), ['app:2'])
      assert.deepEqual(events, ['disconnected', 'AuthFailed', 'connected'])
    })
  })

for (const code of ['AuthFailed', 'ThrottledOp'] as const)
  it(`logins that fail with ${code} are few, and extend neither the lease nor the session`, async () => {
    await add('app:1')
    using _ = zk.sessionLease(() => events.push('lease ended'))
    const endMs = world.clock.nowMs() + (timeout * 4) / 3 + 200
    world.lastLink.break()
    let count = 0
    for (; !events.includes('expired') && count < 20; count++) await attempt(ErrorCode[code])
    assert.ok(count <= 10 && world.clock.nowMs() <= endMs)
    assert.deepEqual(events, ['disconnected', code, 'lease ended', 'expired', 'connecting'])
    const read = settled(zk.get('/a'))
    await attempt(ErrorCode[code])
    assert.equal(read.error?.code, code)
    assert.deepEqual([await attempt(), zk.state], [['app:1'], 'connected'])
  })

it('waits for a slow function although a lease shortens the dials', async () => {
  const secret = Promise.withResolvers<string>()
  const sources = ['app:1', secret.promise]
  await add(() => sources.shift()!)
  using _ = zk.sessionLease(() => {})
  world.lastLink.break()
  await attempt()
  await world.advance(timeout / 4)
  secret.resolve('app:2')
  await world.replyToNext({})
  assert.equal(zk.state, 'connected')
})

describe('a refused password', () => {
  beforeEach(() => add('app:1'))

  it('gives way to a newer one of its user without a warning', async () => {
    await add('app:2')
    world.lastLink.break()
    await attempt(ErrorCode.AuthFailed)
    assert.deepEqual(await attempt(), ['app:2'])
    assert.deepEqual(events, ['disconnected', 'connected'])
  })

  it('does not give way to another user', async () => {
    await add('other:2')
    world.lastLink.break()
    await attempt(ErrorCode.AuthFailed)
    assert.deepEqual(await attempt(), ['app:1', 'other:2'])
  })

  it('is replaced by a later addAuth only if that succeeds', async () => {
    world.lastLink.break()
    await attempt(ErrorCode.AuthFailed)
    const wrong = settled(zk.addAuth('digest', 'app:2'))
    assert.deepEqual(await attempt(ErrorCode.AuthFailed), ['app:2'])
    assert.equal(wrong.error?.code, 'AuthFailed')
    assert.deepEqual(await attempt(ErrorCode.AuthFailed), ['app:1'])
    const right = zk.addAuth('digest', 'app:3')
    assert.deepEqual(await attempt(), ['app:3'])
    await right
    assert.deepEqual([zk.state, await world.sentRequests()], ['connected', []])
  })
})

it('warns of a failed login again after a successful one', async () => {
  await add('app:1')
  for (let round = 0; round < 2; round++) {
    world.lastLink.break()
    await attempt(ErrorCode.AuthFailed)
    await attempt()
    assert.deepEqual(events.splice(0), ['disconnected', 'AuthFailed', 'connected'])
  }
})
