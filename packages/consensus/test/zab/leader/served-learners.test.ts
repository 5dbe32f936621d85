/** A leader with a learner that does not take what is sent to it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { follow, RoleFixture } from '../role-fixture.ts'
import { diskAt11, txnOf, z11, z20 } from '../../world/transactions.ts'

/** No limit of time is reached within a tick: only the queue can be the reason. */
const options = { learnerQueueBytesMax: 1_000, tickTimeMs: 200, syncLimit: 10 }

test('a leader dismisses a learner whose queue is overfull, and commits with the others', () => {
  const fixture = new RoleFixture({ disk: diskAt11, options })
  const leader = fixture.lead()
  const [quick, slow] = [2, 3].map((id) => follow(fixture, leader, { id, lastZxid: z11, epoch: 1 }))
  for (const peer of [quick, slow]) peer.send(PacketType.ack, z20)
  const commit = (): void => {
    const zxid = fixture.term!.nextZxid()
    fixture.term!.submit(txnOf(zxid))
    fixture.completeAll()
    quick.send(PacketType.ack, zxid)
    fixture.endTurn()
  }
  commit()

  slow.queuedBytes = options.learnerQueueBytesMax
  fixture.run(options.tickTimeMs / 2)
  assert.equal(slow.isClosed, false)
  slow.queuedBytes++
  fixture.run(options.tickTimeMs / 2)
  assert.deepEqual([slow.isClosed, quick.isClosed], [true, false])
  assert.ok(fixture.reports.includes('LEARNER_LEFT'))

  const sent = [...slow.packets]
  fixture.run(options.tickTimeMs)
  commit()
  assert.deepEqual(fixture.delivered, [z20 + 1, z20 + 2])
  assert.equal(quick.packets.at(-1), 'COMMIT 2:2')
  assert.deepEqual(slow.packets, sent)
  assert.equal(fixture.isOver, false)
})
