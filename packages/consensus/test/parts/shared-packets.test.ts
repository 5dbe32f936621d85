/** A channel sends proposals from the window's memory. The peer must get the same bytes as if each had been copied. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { PacketType, writeQuorumPacket } from '@quorate/protocol/peer/quorum-packet'
import { ProposalWindow } from '../../src/parts/log/proposal-window.ts'
import { PacketChannel } from '../../src/parts/peers/packet-channel.ts'
import { FakeLink } from '../world/fake-link.ts'

const ignore = () => {}

function setup() {
  const link = new FakeLink()
  const channel = new PacketChannel(link, {
    packetReceived: ignore,
    rawReceived: () => -1,
    drained: ignore,
    channelClosed: ignore,
    outputAppeared: ignore,
  })
  const window = new ProposalWindow(0)
  const expected = new JuteWriter()
  const propose = (length: number) => {
    const zxid = window.lastZxid + 1
    const txn = new Uint8Array(length).fill(zxid)
    const proposal = window.push(zxid, txn, 0, length)
    channel.sendShared(window.frameLast(PacketType.proposal))
    writeQuorumPacket(expected, PacketType.proposal, zxid, txn)
    return proposal
  }
  const commitAll = () => {
    while (window.head !== undefined) channel.sendCommit(window.deliverNext().zxid)
    writeQuorumPacket(expected, PacketType.commit, window.lastZxid, null)
  }
  const endIteration = () => {
    channel.flush()
    window.turnEnded(false)
  }
  const assertStream = () => assert.ok(Buffer.concat(link.written).equals(expected.written()))
  return { link, channel, expected, propose, commitAll, endIteration, assertStream }
}

test('a short batch of proposals and its commit take one write', () => {
  const { link, channel, expected, propose, commitAll, assertStream } = setup()
  for (const length of [0, 100, 1_000]) propose(length)
  assert.equal(channel.queuedBytes, expected.position)
  commitAll()
  channel.flush()
  assert.equal(link.written.length, 1)
  assertStream()
})

test('a long batch of proposals is written without a copy', () => {
  const { link, channel, propose, assertStream } = setup()
  link.isBlocked = true
  const proposals = Array.from({ length: 40 }, () => propose(1_000))
  channel.flush()
  assert.equal(link.written.length, 1)
  assert.equal(link.written[0].buffer, proposals[0].bytes.buffer)
  assertStream()
})

for (const isBlocked of [false, true])
  test(`proposals of all sizes stay in order and intact on a link that ${isBlocked ? 'keeps' : 'sends'} its buffers`, () => {
    const { link, channel, expected, propose, commitAll, endIteration, assertStream } = setup()
    link.isBlocked = isBlocked
    const lengths = [0, 1, 900, 20_000, 32_748, 70_000, 131_052, 131_053, 300_000]
    for (const first of lengths)
      for (const second of lengths) {
        propose(first)
        if (second % 2 === 1) {
          channel.send(PacketType.ping, 0)
          writeQuorumPacket(expected, PacketType.ping, 0, null)
        }
        propose(second)
        if (first % 2 === 1) endIteration()
        commitAll()
        endIteration()
      }
    assertStream()
    assert.equal(channel.takenBytes, expected.position)
  })

test('a heartbeat and a close send the proposals that wait', () => {
  const { channel, expected, propose, assertStream } = setup()
  propose(10)
  channel.beat(PacketType.heartbeat)
  writeQuorumPacket(expected, PacketType.heartbeat, 0, null)
  assertStream()
  propose(10)
  channel.close()
  assertStream()
})
