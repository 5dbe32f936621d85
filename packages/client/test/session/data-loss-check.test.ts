/** The session with which a client that is turned away looks for a loss of data. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { saslToken } from '@quorate/protocol/client/client-records'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { type SaslExchange, ZooKeeper } from '../../src/index.ts'
import { useFakeWorld, world } from '../support/fake-client.ts'
import { pathBody, statBody } from '../support/records.ts'

useFakeWorld()

it('warns once if servers turn the client away, and have lost its user too', async () => {
  let hasUser = true
  const sasl = (): SaslExchange => ({
    answer() {
      if (!hasUser) throw new Error('the user is unknown')
      return undefined
    },
  })
  const saslReply = { body: encode(saslToken, { token: new Uint8Array(0) }) }
  const read = new ZooKeeper('a:1', { sasl }, world).exists('/')
  await world.accept()
  await world.replyToNext(saslReply)
  await world.replyToNext({ zxid: 100, body: statBody })
  await read

  hasUser = false
  world.lastLink.break()
  let answeredCount = world.links.length
  for (let elapsedMs = 0; elapsedMs < 10_000; elapsedMs += 50) {
    await world.advance(50)
    for (const link of world.links.slice(answeredCount)) {
      answeredCount++
      if (link.open().lastZxidSeen > 0) link.break()
      else {
        link.grant({ id: 2n })
        await world.settle()
        link.reply(link.requests()[0].xid, saslReply)
      }
    }
  }
  assert.equal(world.warnings.length, 1)
  assert.match(String(world.warnings[0]), /cannot log in again/)
})

for (const [zxid, state] of [
  [99, 'closed'],
  [100, 'disconnected'],
] as const)
  it(`is ${state} if it has seen zxid 100, and the server that turns it away syncs to ${zxid}`, async () => {
    const zk = new ZooKeeper('a:1', {}, world)
    const read = zk.exists('/')
    await world.accept()
    await world.replyToNext({ zxid: 100, body: statBody })
    await read

    world.lastLink.break()
    const checked = encode(multiResponse, [{ type: OpCode.check }])
    let answeredCount = world.links.length
    let probeCount = 0
    for (let elapsedMs = 0; elapsedMs < 5_000; elapsedMs += 50) {
      await world.advance(50)
      for (const link of world.links.slice(answeredCount)) {
        answeredCount++
        if (link.open().lastZxidSeen > 0) {
          link.break()
          continue
        }
        probeCount++
        link.grant({ id: 2n })
        for (const body of [checked, pathBody('/'), new Uint8Array(0)]) {
          await world.settle()
          link.reply(link.requests().at(-1)!.xid, { zxid, body })
        }
      }
    }
    assert.ok(probeCount > 0)
    assert.equal(zk.state, state)
  })
