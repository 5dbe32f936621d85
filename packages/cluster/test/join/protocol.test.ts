import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { JoinAcceptor } from '../../src/join/acceptor.ts'
import { formatIdentity, parseIdentity } from '../../src/join/identity.ts'
import { JoinError } from '../../src/join/join-error.ts'
import { frameOf } from '../../src/join/wire.ts'
import { credentialOf, JoinNetwork, secret } from './join-network.ts'

const address = { host: 'a', port: 2181 }
const fixture = readFileSync(new URL('identity-format-1.json', import.meta.url), 'utf8')

function networkWithServer() {
  const network = new JoinNetwork()
  const requests: unknown[] = []
  network.answerByHost.set('a', (request) => {
    requests.push(request)
    return { type: 'draining', isDrained: false }
  })
  return { network, requests }
}

/** Gives the chunks to a new connection, which must not get as far as a request. */
function feed(chunks: readonly Uint8Array[]) {
  const seen = { isClosed: false, isRefused: false, isAnswered: false }
  const acceptor = new JoinAcceptor(
    { send: () => {}, close: () => (seen.isClosed = true) },
    {
      credential: credentialOf(secret),
      answer: () => {
        seen.isAnswered = true
        return { type: 'absent' }
      },
      unauthorized: () => (seen.isRefused = true),
    },
  )
  for (const chunk of chunks) acceptor.received(chunk)
  return seen
}

test('a request is answered, and the secret is not sent', async () => {
  const { network, requests } = networkWithServer()
  const outcome = await network.caller().call(address, { type: 'drain', serverId: 3 })
  assert.deepEqual(outcome, { type: 'draining', isDrained: false })
  assert.deepEqual(requests, [{ type: 'drain', serverId: 3 }])
  assert.ok(!Buffer.concat(network.traffic).includes(secret))
})

test('a caller with another secret is refused and gets no proof', async () => {
  const { network, requests } = networkWithServer()
  const outcome = await network.caller('another secret').call(address, { type: 'probe' })
  assert.equal(outcome.type === 'failed' && outcome.code, 'JOIN_UNAUTHORIZED')
  assert.deepEqual([requests, network.refusalCount], [[], 1])
  assert.ok(!Buffer.from(network.traffic.at(-1)!).includes('proof'))
})

test('the reason for a refusal is quoted without control characters', async () => {
  const { network } = networkWithServer()
  const refusal = frameOf({ isUnauthorized: true, reason: 'expired\u001B[2J' })
  network.alterReply = (bytes) => (Buffer.from(bytes).includes('isUnauthorized') ? refusal : bytes)
  const outcome = await network.caller('another secret').call(address, { type: 'probe' })
  assert.equal(outcome.type === 'failed' && outcome.reason, 'it refused this caller: "expired?[2J"')
})

test('a request is valid only on its own connection', async () => {
  const { network } = networkWithServer()
  await network.caller().call(address, { type: 'drain', serverId: 3 })
  const [hello, , request] = network.traffic
  assert.deepEqual(feed([hello, request]), { isClosed: true, isRefused: true, isAnswered: false })
})

test('a reply that was changed is not accepted', async () => {
  const { network } = networkWithServer()
  network.alterReply = (bytes) =>
    Buffer.from(Buffer.from(bytes).toString('latin1').replace('false', 'true '), 'latin1')
  const outcome = await network.caller().call(address, { type: 'probe' })
  assert.equal(outcome.type === 'failed' && outcome.code, 'JOIN_UNAUTHORIZED')
})

test('a frame above the limit closes the connection before it has arrived', () => {
  assert.ok(feed([Buffer.from('join\x00\x10\x00\x00')]).isClosed)
})

test('arbitrary input is never answered and never throws', () => {
  const hello = frameOf({ version: 1, nonce: 'n' }, 'join')
  const chunk = fc.oneof(
    fc.uint8Array({ maxLength: 40 }),
    fc.jsonValue().map((body) => frameOf({ body, proof: body })),
  )
  fc.assert(
    fc.property(fc.array(chunk, { maxLength: 4 }), (chunks) => {
      assert.ok(!feed(chunks).isAnswered && !feed([hello, ...chunks]).isAnswered)
    }),
    { seed: 1, numRuns: 300 },
  )
})

test('an identity of format 1 is read and written unchanged', () => {
  const identity = parseIdentity(fixture, 'identity.json')
  assert.equal(identity.state === 'member' && identity.serverId, 4)
  assert.deepEqual(JSON.parse(formatIdentity(identity)), JSON.parse(fixture))
  assert.deepEqual(parseIdentity(`\uFEFF${fixture}\r\n`, 'identity.json'), identity)
})

test('an identity of a later format, or a damaged one, is refused', () => {
  assert.throws(() => parseIdentity('{"format":2}', 'f'), /format 2.*Upgrade/)
  const truncated = fc.nat(fixture.lastIndexOf('}')).map((length) => fixture.slice(0, length))
  fc.assert(
    fc.property(fc.oneof(truncated, fc.json()), (text) => {
      assert.throws(() => parseIdentity(text, 'f'), JoinError)
    }),
    { seed: 1, numRuns: 300 },
  )
})
