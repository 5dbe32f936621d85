import assert from 'node:assert/strict'
import { it } from 'node:test'
import {
  Capability,
  moveNotice,
  type MoveNotice,
  replyHeader,
  replyHeaderLength,
} from '@quorate/protocol/client/connect-records'
import { Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { agentClient } from '../../../src/core/agent-client.ts'
import { startEnsemble } from '../../../../../harness/in-process-ensemble.ts'
import { startStandalone, untilClosed } from '../../server-fixture.ts'
import { newSession, RawClient } from '../../../../../harness/raw-client.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'

it('a draining server closes connections in steps, and refuses clients until it resumes', async (t) => {
  const { server } = await startStandalone(t, 'minSessionTimeout=40000')
  await using own = agentClient(server.parts.core.clientPort)
  const { shedding, inspection } = server.parts.core
  await own.exists('/')
  for (let i = 0; i < 9; i++) await RawSession.open(server.port)

  const drained = shedding.drain({ durationMs: 300 })
  assert.equal(shedding.clientCount, 6)
  await drained
  assert.deepEqual([shedding.clientCount, shedding.shedCount], [0, 9])
  assert.equal(inspection.view().sessionCount, 10)
  await assert.rejects(RawSession.open(server.port))
  assert.match(await fourLetterWord(server.port, 'srvr'), /Mode: standalone/)
  assert.ok(await own.exists('/'))

  shedding.resume()
  await RawSession.open(server.port)
  assert.equal(shedding.clientCount, 1)
})

it('rebalancing closes an idle stock client, but never one that owns an ephemeral node', async (t) => {
  const { server } = await startStandalone(t, 'minSessionTimeout=40000')
  const { shedding } = server.parts.core
  const owners = await Promise.all([0, 1, 2, 3].map(() => RawSession.open(server.port)))
  for (const [index, owner] of owners.entries()) await owner.create(`/${index}`, '', 1)
  const other = await RawSession.open(server.port)

  assert.equal(shedding.move(1), 1)
  await untilClosed(other)
  shedding.move(4)
  for (const owner of owners) assert.equal((await owner.ping()).err, 0)
  assert.deepEqual([shedding.clientCount, shedding.shedCount], [4, 1])
})

it('a client that understands notices is moved first, and is closed if it stays in a drain', async (t) => {
  const { ensemble, follower } = await startEnsemble(
    t,
    'quorate.silentLeaderLimit=300\nmaxSessionTimeout=30000',
  )
  const { shedding } = ensemble.server(follower).parts!.core
  const stock = await Promise.all([0, 1, 2].map(() => ensemble.client(follower)))
  const client = await RawClient.connect(ensemble.port(follower))
  const response = await client.handshake({ ...newSession(30_000), capabilities: Capability.moves })
  assert.equal(response?.capabilities, Capability.moves)
  const nextNotice = async (): Promise<MoveNotice> => {
    const frame = (await client.nextFrame())!
    assert.equal(decode(replyHeader, frame).xid, Xid.move)
    return decode(moveNotice, frame.subarray(replyHeaderLength))
  }

  shedding.move(1)
  assert.deepEqual(await nextNotice(), { isFinal: false })
  for (const each of stock) assert.equal((await each.ping()).err, 0)
  await shedding.drain({ timeoutMs: 400, durationMs: 0 })
  assert.deepEqual(await nextNotice(), { isFinal: true })
  await Promise.all([...stock, { client }].map(untilClosed))
})
