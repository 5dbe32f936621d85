import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { buffer, encode } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { chunksBefore } from '../../../src/change-streams/peers/gap-filler.ts'
import type { MemberMachine } from '../../member/member-world.ts'
import { PeerClient, peerWorld } from './peer-world.ts'

function ask({ member }: MemberMachine, bytes: Uint8Array, claimable?: number) {
  const seen = { answerBytes: 0, isClosed: false }
  member
    .acceptChanges({
      write: (_, start, end) => ((seen.answerBytes += end - start), true),
      close: () => void (seen.isClosed = true),
      mayClaim: (id) => id === (claimable ?? id),
      queuedBytes: 0,
      pause() {},
      resume() {},
    })
    .received(bytes, 0, bytes.length)
  return seen
}

function frame(serverId: number, type: number, record: Uint8Array, canEnforce = true): Uint8Array {
  const out = new JuteWriter()
  out.writeLong(serverId)
  out.writeByte(type)
  out.writeBytes(record)
  if (canEnforce) out.writeBoolean(true)
  return encode(buffer, out.written())
}

describe('a link for questions about changes', () => {
  it('answers only a member, under the ID that its credentials allow', () => {
    const { leader } = peerWorld()
    const end = encode(chunksBefore.question, leader.member.changeJournal!.end)
    const refused = { answerBytes: 0, isClosed: true }
    assert.ok(ask(leader, frame(2, chunksBefore.id, end), 2).answerBytes > 100)
    assert.deepEqual(ask(leader, frame(4, chunksBefore.id, end)), refused)
    assert.deepEqual(ask(leader, frame(2, chunksBefore.id, end), 3), refused)
  })

  it('does not answer a member that cannot enforce grants', () => {
    const { leader, followers } = peerWorld()
    const end = encode(chunksBefore.question, leader.member.changeJournal!.end)
    assert.deepEqual(ask(leader, frame(2, chunksBefore.id, end, false)), {
      answerBytes: 0,
      isClosed: true,
    })
    assert.match(new PeerClient(followers[0]).writers()[0], /127\.0\.0\.1/)
  })

  it('is not cut while it connects, although another member has already answered', (t) => {
    const { world, followers } = peerWorld()
    const [near, far] = followers
    const reader = new PeerClient(near)
    const { mock } = t.mock.method(far.member.changeJournal!, 'notesAt')
    const heal = world.block(near, far)
    assert.equal(reader.writers().length, 1)
    assert.equal(mock.callCount(), 0)
    heal()
    world.runUntil(() => mock.callCount() > 0)
  })

  it('answers or closes whatever a member sends', () => {
    const { leader } = peerWorld()
    const records = fc.uint8Array({ maxLength: 40, max: 2 })
    const property = fc.property(fc.nat(3), records, (type, record) => {
      const { answerBytes, isClosed } = ask(leader, frame(2, type, record))
      return isClosed !== answerBytes > 0
    })
    fc.assert(property, { seed: 1, numRuns: 300 })
  })
})
