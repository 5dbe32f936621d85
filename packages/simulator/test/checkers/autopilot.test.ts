import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { MemberIds } from '../../src/checkers/autopilot/member-ids.ts'
import { VoterChanges } from '../../src/checkers/autopilot/voter-changes.ts'
import type { Observation } from '../../src/history/observation.ts'
import {
  appends,
  applies,
  ends,
  judge,
  leads,
  type Steps,
  write,
  zxidOf,
} from './consensus/log-ledgers.ts'
import { createSessionBody, seconds, txnOf, verdict } from './wrong-chronicle.ts'

/** The voters have the IDs of their machines. An observer is an ID and the number of its machine. */
function text(counter: number, voters: readonly number[], observer?: [number, number]): string {
  return [
    ...voters.map((id) => `server.${id}=server${id}:2888:3888:participant`),
    ...(observer ? [`server.${observer[0]}=server${observer[1]}:2888:3888:observer`] : []),
    `version=${zxidOf(1, counter).toString(16)}`,
  ].join('\n')
}

function change(...parts: Parameters<typeof text>): Txn {
  const data = utf8Encode(text(...parts))
  const body = { type: OpCode.reconfig, path: '/zookeeper/config', data, version: -1 } as const
  return txnOf(zxidOf(1, parts[0]), body, 1)
}

function serves(number: number): Observation {
  return {
    type: 'termStarted',
    server: `server${number}`,
    role: 'observing',
    epoch: 1,
    lastZxid: 0,
  }
}

const three = [1, 2, 3]
const commits = (...txns: readonly Txn[]): Observation[] => [
  ...appends(1, ...txns),
  ...applies(1, ...txns),
]
const ids = (...steps: Steps): string =>
  judge('paxos', (chronicle) => new MemberIds(chronicle), [leads(1, 1, 0), ...steps])
const granted = (number: number, uuid: string): Observation => ({
  type: 'idGranted',
  server: `server${number}`,
  uuid,
  serverId: 9,
  text: text(1, three, [9, 4]),
})
const joined = [...commits(change(1, three, [9, 4])), granted(4, 'a')]
const passedOn = commits(change(2, three), change(3, three, [9, 5]))

test('an ID passes to another identity only after its removal', () => {
  assert.equal(ids(joined, granted(4, 'a'), passedOn), '')
  assert.match(ids(joined, commits(change(2, three, [9, 5]))), /while it belongs to server4/)
  assert.match(ids(joined, granted(4, 'b')), /ID 9 for b while it belongs to a/)
  assert.match(ids(joined, granted(5, 'b')), /which membership 1:1 gives to server4/)
})

test('the last holder of a reused ID has no sessions, and does not serve again', () => {
  const session = txnOf(zxidOf(1, 2), createSessionBody, 0, (9n << 56n) as SessionId)
  const reused = commits(session, change(3, three), change(4, three, [9, 5]))
  assert.match(ids(joined, reused), /of its last holder is open/)
  assert.match(ids(joined, passedOn, serves(4)), /now belongs to server5/)
})

const changes = (...steps: Steps): string =>
  verdict(new VoterChanges({ detectionMs: 1_500, servedMs: 500 }), [
    { type: 'membershipChanged', server: 'server1', text: text(0, three, [4, 4]) },
    leads(1, 1, 0),
    serves(2),
    serves(3),
    ...steps.flat(),
  ]) ?? ''

test('a change needs a quorum that was serving, as far as the leader can know', () => {
  const demotion = appends(1, change(1, [1, 3]))
  assert.equal(changes(ends(2), seconds(2), demotion), '')
  assert.equal(changes(ends(3), seconds(1), demotion), '')
  assert.match(changes(ends(3), seconds(2), demotion), /only server1 of them served/)
})

test('only an observer that has stayed caught up is promoted', () => {
  const promotion = appends(1, change(2, [1, 2, 3, 4]))
  assert.equal(changes(serves(4), seconds(1), promotion), '')
  assert.match(changes(promotion), /does not serve in epoch 1/)
  assert.match(changes(serves(4), promotion), /has served for only 1 ms/)
  assert.match(changes(serves(4), commits(write(1, 1)), seconds(2), promotion), /lacks 1:1/)
  assert.match(changes(appends(1, change(1, [1, 2, 3, 5]))), /is not an observer/)
})
