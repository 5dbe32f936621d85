/** A leader with a learner that does not take what is sent to it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid, PacketType } from '@quorate/protocol'
import { follow, RoleFixture } from '../role-fixture.ts'
import { inEpoch1, txnOf } from '../../world/transactions.ts'

const lastZxid = makeZxid(1, 1)
const epochZxid = makeZxid(2, 0)
const disk = { ...inEpoch1, log: [txnOf(lastZxid)] }
/** No limit of time is reached within a tick: only the queue can be the reason. */
const options = { learnerQueueBytesMax: 1_000, tickTimeMs: 200, syncLimit: 10 }

test('a leader dismisses a learner whose queue is overfull, and commits with the others', () => {
  const fixture = new RoleFixture({ disk, options })
  const leader = fixture.lead()
  const [quick, slow] = [2, 3].map((id) => follow(fixture, leader, { id, lastZxid, epoch: 1 }))
  for (const peer of [quick, slow]) peer.send(PacketType.ack, epochZxid)
  const commit = (): void => {
    const zxid = fixture.term!.nextZxid()
    fixture.term!.submit(txnOf(zxid))
    fixture.endTurn()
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
  assert.deepEqual(fixture.delivered, [epochZxid + 1, epochZxid + 2])
  assert.equal(quick.packets.at(-1), 'COMMIT 2:2')
  assert.deepEqual(slow.packets, sent)
  assert.equal(fixture.isOver, false)
})
