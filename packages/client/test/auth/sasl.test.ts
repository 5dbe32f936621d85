import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { saslToken } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { AsyncSaslMechanism, SaslExchange, StateChange } from '../../src/index.ts'
import { dataBody } from '../support/records.ts'
import { settled } from '../support/settled.ts'
import { setClient, useClient, world, zk } from '../support/fake-client.ts'

const timeout = 30_000

let states: StateChange['state'][]
let exchanges: number

/** Answers a challenge by its own text and ends with "done". */
function mechanism(): SaslExchange {
  exchanges++
  return {
    answer(challenge) {
      const text = Buffer.from(challenge).toString()
      if (text === 'impostor') throw new Error('the server could not prove who it is')
      return text === 'done' ? undefined : utf8Encode(`answer to ${text}`)
    },
  }
}

useClient('a:1', { timeout, sasl: mechanism })
beforeEach(() => {
  exchanges = 0
  states = []
  zk.on('state', ({ state }) => states.push(state))
})

/** Plays the server: reads the client's token, and replies with its own. */
async function tokenAnswered(token: string | null, err = 0): Promise<string> {
  const [request, ...more] = await world.sentRequests()
  assert.deepEqual([request.type, more], [OpCode.sasl, []])
  const seen = Buffer.from(request.body(saslToken).token!).toString()
  const body = encode(saslToken, { token: token === null ? null : utf8Encode(token) })
  await world.reply(request.xid, { err, body })
  return seen
}

async function authenticated(): Promise<void> {
  assert.equal(await tokenAnswered('first'), '')
  assert.equal(await tokenAnswered('done'), 'answer to first')
}

describe('a client with SASL', () => {
  it('proves who it is before it sends anything else', async () => {
    const value = zk.get('/a')
    world.lastLink.accept()
    await authenticated()
    assert.deepEqual(states, ['connecting', 'connected'])
    const [get] = world.lastLink.requests()
    world.lastLink.reply(get.xid, { body: dataBody('x') })
    assert.equal(await value, 'x')
  })

  it('proves it again on each connection', async () => {
    zk.connect()
    world.lastLink.accept()
    await authenticated()
    await world.dropConnection(1000)
    world.lastLink.accept()
    assert.deepEqual(states, ['connecting', 'connected', 'disconnected'])
    await authenticated()
    assert.equal(exchanges, 2)
    assert.equal(states.at(-1), 'connected')
  })

  it('is told at once when the server refuses it, and tries again', async () => {
    const refused = assert.rejects(zk.get('/a'), (error: { code: string; cause: Error }) => {
      assert.equal(error.code, 'AuthFailed')
      assert.match(error.cause.message, /Check the user name and the password/)
      return true
    })
    world.lastLink.accept()
    await tokenAnswered('first')
    await tokenAnswered(null, -115)
    await refused
    assert.ok(world.links[0].isClosed)

    await world.advance(1000)
    assert.equal(world.lastLink.accept().sessionId, 0n)
    await authenticated()
    assert.equal(zk.state, 'connected')
  })

  it('serves no server that does no SASL, or that cannot prove who it is', async () => {
    for (const [token, message] of [
      [
        null,
        /^AuthFailed: The SASL exchange with the server failed: SASL is not enabled on the server/,
      ],
      ['impostor', /could not prove who it is\.$/],
    ] as const) {
      const refused = assert.rejects(zk.get('/a'), (error: { code: string; cause: Error }) => {
        assert.equal(error.code, 'AuthFailed')
        assert.match(error.cause.message, message)
        return true
      })
      await world.advance(1000)
      world.lastLink.accept()
      await tokenAnswered(token)
      await refused
    }
  })

  it('keeps a session that it had while a server refuses it', async () => {
    zk.connect()
    world.lastLink.accept()
    await authenticated()
    const value = zk.get('/a')
    await world.settle()
    world.lastLink.requests()
    await world.dropConnection(1000)
    world.lastLink.accept()
    await tokenAnswered(null, -115)
    assert.equal(zk.state, 'disconnected')
    await world.advance(1000)
    assert.equal(world.lastLink.accept().sessionId, 0x1234n)
    await authenticated()
    const [get] = world.lastLink.requests()
    world.lastLink.reply(get.xid, { body: dataBody('x') })
    assert.equal(await value, 'x')
  })

  it('lets calls wait for another server when one refuses the session after a lost one', async () => {
    setClient('a:1,b:1', { timeout, sasl: mechanism, onExpired: 'renew' })
    zk.connect()
    world.lastLink.accept()
    await authenticated()
    await world.loseSession(1000)
    const value = settled(zk.get('/a'))
    world.lastLink.accept({ id: 2n })
    await tokenAnswered(null, -115)
    assert.deepEqual(value, {})
    await world.advance(1000)
    assert.equal(world.lastLink.accept({ id: 3n }).sessionId, 0n)
    await authenticated()
    const [get] = world.lastLink.requests()
    await world.reply(get.xid, { body: dataBody('x') })
    assert.equal(value.value, 'x')
  })

  it('reports the calls that wait for the next session when all servers refuse it', async () => {
    setClient('a:1,b:1', { timeout, sasl: mechanism, onExpired: 'renew' })
    zk.connect()
    world.lastLink.accept()
    await authenticated()
    await world.loseSession(1000)
    const value = settled(zk.get('/a'))
    for (const id of [2n, 3n]) {
      assert.deepEqual(value, {})
      world.lastLink.accept({ id })
      await tokenAnswered(null, -115)
      await world.advance(1000)
    }
    assert.equal(value.error?.code, 'AuthFailed')
  })

  it('leaves a server that never ends the exchange', async () => {
    zk.connect()
    world.lastLink.accept()
    await world.advance(timeout / 3)
    assert.ok(world.links[0].isClosed)
    await world.advance(1000)
    assert.equal(world.links.length, 2)
  })
})

describe('a client with an asynchronous SASL mechanism', () => {
  let starts: PromiseWithResolvers<Uint8Array>[]
  let hosts: string[]
  let closeCount: number

  const sasl: AsyncSaslMechanism = ({ host }) => {
    const start = Promise.withResolvers<Uint8Array>()
    starts.push(start)
    hosts.push(host)
    return {
      isAsync: true,
      start: () => start.promise,
      answer: (challenge) => Promise.resolve(challenge.length === 0 ? undefined : challenge),
      close: () => closeCount++,
    }
  }

  beforeEach(() => {
    starts = []
    hosts = []
    closeCount = 0
    setClient('a:1', { timeout, sasl })
  })

  it('sends its initial token, and accepts a last reply without a token', async () => {
    zk.connect()
    world.lastLink.accept()
    starts[0].resolve(utf8Encode('ticket'))
    assert.equal(await tokenAnswered('proof'), 'ticket')
    assert.equal(await tokenAnswered(null), 'proof')
    assert.deepEqual([zk.state, hosts, closeCount], ['connected', ['a'], 1])
  })

  it('refuses a server without SASL', async () => {
    const value = settled(zk.get('/a'))
    world.lastLink.accept()
    starts[0].resolve(utf8Encode('ticket'))
    await tokenAnswered(null)
    assert.deepEqual([value.error?.code, closeCount], ['AuthFailed', 1])
  })

  it('reports a step that fails', async () => {
    const value = settled(zk.get('/a'))
    world.lastLink.accept()
    starts[0].reject(new Error('no ticket'))
    await world.settle()
    assert.deepEqual([value.error?.code, closeCount], ['AuthFailed', 1])
  })

  it('ignores the result of a step whose connection has ended', async () => {
    const value = settled(zk.get('/a'))
    world.lastLink.accept()
    world.lastLink.break()
    assert.equal(closeCount, 1)
    await world.advance(1000)
    world.lastLink.accept()
    starts[0].reject(new Error('too late'))
    starts[1].resolve(utf8Encode('second ticket'))
    assert.equal(await tokenAnswered(''), 'second ticket')
    assert.deepEqual([zk.state, value], ['connected', {}])
  })

  it('closes the exchange when the client is closed', async () => {
    zk.connect()
    world.lastLink.accept()
    const closed = zk.close()
    await world.advance(timeout * 2)
    await closed
    assert.equal(closeCount, starts.length)
  })
})
