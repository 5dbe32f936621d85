import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { ApacheLearners } from '../../../src/checkers/consensus/apache-learners.ts'

function sent(name: keyof typeof PacketType, zxid = 0, op = 0, cxid = 1, session = 7n) {
  const subject = { session: session as SessionId, cxid, op }
  return { isFromLearner: false, packetType: PacketType[name], zxid, subject }
}
type Packet = ReturnType<typeof sent>
const asked = (packet: Packet) => ({ ...packet, isFromLearner: true })
const request = (op: number, cxid = 1) => asked(sent('request', -1, op, cxid))
const committed = (op: number, cxid = 1) => [sent('proposal', 1, op, cxid), sent('commit', 1)]
const [first, second] = [7n, 8n].map((session) => sent('revalidate', -1, 0, 0, session))
const begun = [asked(sent('followerInfo')), sent('leaderInfo'), sent('diff')]
const serving = [...begun, sent('newLeader'), sent('upToDate')]

function problemOf(packets: readonly Packet[], isApache = true) {
  const checker = new ApacheLearners()
  const link = { type: 'zabPacketSent', connection: 1, learner: 'server1', isApache } as const
  return packets.map((packet) => checker.observe({ ...link, ...packet }) ?? '').find(Boolean) ?? ''
}

test('answers in request order are accepted', () => {
  const requests = [
    request(OpCode.sync),
    request(OpCode.closeSession, 2),
    asked(first),
    asked(second),
  ]
  const answers = [first, sent('sync'), second, ...committed(OpCode.closeSession, 2)]
  assert.equal(problemOf([...serving, ...requests, ...answers]), '')
})

test('a write and a sync may not overtake each other on any link', () => {
  const sync = request(OpCode.sync, 2)
  const write = request(OpCode.create)
  assert.match(
    problemOf([...serving, sync, write, ...committed(OpCode.create)], false),
    /1 earlier requests/,
  )
  assert.match(problemOf([...serving, write, sync, sent('sync')], false), /is not a sync/)
})

const proposals = [sent('proposal', 1), sent('proposal', 2)]
for (const [name, packets, problem] of [
  ['reordered revalidations', [...serving, asked(first), asked(second), second], /out of order/],
  [
    'a failed close',
    [...serving, request(OpCode.closeSession), ...committed(OpCode.error)],
    /error for closing/,
  ],
  ['a heartbeat', [...serving, sent('heartbeat')], /unexpected packet/],
  ['a ping before the synchronisation', [...begun.slice(0, 2), sent('ping')], /unexpected packet/],
  ['a gap', [...serving, ...proposals, sent('proposal', 4)], / after /],
  ['a cumulative commit', [...serving, ...proposals, sent('commit', 2)], /not its oldest/],
  ['open proposals at NEWLEADER', [...begun, ...proposals, sent('newLeader')], /NEWLEADER before/],
] as const)
  test(`only the link of an Apache learner is reported for ${name}`, () => {
    assert.match(problemOf(packets), problem)
    assert.equal(problemOf(packets, false), '')
  })
