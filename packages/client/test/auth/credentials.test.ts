import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { authPacket } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { typesOf } from '../support/fake-world.ts'
import { reconnected } from '../support/scripted-server.ts'
import { settled } from '../support/settled.ts'
import { useClient, world, zk } from '../support/fake-client.ts'

useClient('a', { timeout: 30_000 })

describe('an identity that cannot be claimed', () => {
  const unset = undefined as unknown as string
  const claims = {
    'a secret from a variable that is not set': ['digest', unset, 'BadArguments', /is undefined/],
    'a number': ['digest', 7 as unknown as string, 'BadArguments', /of type number/],
    'a scheme that is not set': [unset, 'bob:secret', 'BadArguments', /'digest'/],
    'a secret that no server takes': ['digest', 'x'.repeat(2e6), 'RequestTooLarge', /2000026/],
  } as const

  for (const [name, [scheme, auth, code, message]] of Object.entries(claims))
    it(`is refused at once, and never sent: ${name}`, async () => {
      const claim = settled(zk.addAuth(scheme, auth))
      await world.settle()
      assert.equal(claim.error?.code, code)
      assert.match(claim.error.message, message)
      void zk.get('/a').catch(() => {})
      await world.accept()
      assert.deepEqual(typesOf(world.lastLink.requests()), [OpCode.getData])
    })
})

it('an identity is claimed with the bytes that the call was given, whatever its caller does with them later', async () => {
  const secret = new TextEncoder().encode('bob:secret')
  void zk.addAuth('digest', secret).catch(() => {})
  secret.fill(0)
  await world.accept()
  const [claim] = world.lastLink.requests()
  assert.deepEqual(claim.body(authPacket).auth, new TextEncoder().encode('bob:secret'))
})

/** What goes out on the first connection. */
async function claimed(): Promise<readonly number[]> {
  void zk.get('/a').catch(() => {})
  await world.accept()
  return world.lastLink.requests().map(({ type }) => type)
}

describe('an identity', () => {
  it('that its caller has given up before there was a connection is not claimed later', async () => {
    const late = settled(zk.addAuth('digest', 'bob:secret', { deadlineMs: 10 }))
    await world.advance(10)
    assert.equal(late.error?.code, 'OperationTimeout')
    assert.deepEqual(await claimed(), [OpCode.getData])
  })

  it('that is claimed twice at once settles both calls, even if only the first reply arrives', async () => {
    await claimed()
    void zk.addAuth('digest', 'bob:secret')
    const second = zk.addAuth('digest', 'bob:secret').then(() => 'accepted')
    const outcome = settled(second)
    await world.settle()
    world.lastLink.reply(-4)
    await reconnected(world)
    await world.replyToNext({})
    await world.settle()
    for (const { type } of world.lastLink.requests())
      if (type === OpCode.auth) world.lastLink.reply(-4)
    await world.settle()
    assert.equal(outcome.value, 'accepted')
  })

  it('that is claimed again and again is claimed once on the next connection', async () => {
    await claimed()
    for (let i = 0; i < 3; i++) {
      const again = zk.addAuth('digest', 'bob:secret')
      await world.settle()
      world.lastLink.reply(-4)
      await again
    }
    await reconnected(world)
    await world.settle()
    await world.reply(-4)
    const types = world.lastLink.requests().map(({ type }) => type)
    assert.deepEqual(types, [OpCode.auth, OpCode.getData])
  })
})
