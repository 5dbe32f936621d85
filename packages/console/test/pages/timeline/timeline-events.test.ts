import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Timeline, TimelineElection } from '@quorate/admin/v1/contract/timeline'
import { eventsOf } from '../../../src/pages/timeline/timeline-events.ts'

const empty: Timeline = {
  serverId: 1,
  since: 0,
  now: 9_000,
  roles: [],
  elections: [],
  membershipChanges: [],
  stalls: [],
  members: [],
}
const election: TimelineElection = {
  startedAt: 1_000,
  durationMs: 200,
  cause: 'LEADER_LOST',
  reason: 'The leader closed the connection.',
  previousLeaderId: 3,
  previousEpoch: 1,
  leaderId: 2,
  epoch: 2,
}

function titleOf(changes: Partial<TimelineElection>): string {
  return eventsOf({ ...empty, elections: [{ ...election, ...changes }] })[0].title
}

test('an election is described by its outcome', () => {
  assert.equal(titleOf({}), 'Server 2 took over from server 3 in epoch 2')
  assert.equal(titleOf({ leaderId: 3 }), 'Server 3 was elected again in epoch 2')
  assert.equal(
    titleOf({ serverId: 1, leaderId: 3, epoch: 1 }),
    'Server 1 rejoined server 3 in epoch 1',
  )
  assert.equal(
    titleOf({ previousLeaderId: null, previousEpoch: null }),
    'Server 2 leads in epoch 2',
  )
  const open = { durationMs: null, leaderId: null, epoch: null }
  assert.equal(titleOf(open), 'Looking for a leader')
  assert.equal(titleOf({ ...open, serverId: 1 }), 'Server 1 is looking for a leader')
})

test('events of all kinds are merged, newest first', () => {
  const events = eventsOf({
    ...empty,
    elections: [election],
    roles: [
      { serverId: 3, role: 'leader', from: 0, to: 2_000 },
      { serverId: 3, role: 'unreachable', from: 2_000, to: null },
    ],
    membershipChanges: [{ at: 3_000, version: '0x2', added: [4], removed: [3], changed: [] }],
    members: [
      {
        id: 2,
        startedAt: 0,
        problem: null,
        stalls: [{ kind: 'event-loop', startedAt: 500, durationMs: 400 }],
      },
    ],
  })
  assert.deepEqual(
    events.map(({ title, durationMs }) => [title, durationMs]),
    [
      ['Server 4 was added. Server 3 was removed', undefined],
      ['Server 3 is unreachable', null],
      ['Server 2 took over from server 3 in epoch 2', 200],
      ['Server 2 had a stall of its event loop', 400],
      ['Server 2 started', undefined],
    ],
  )
})

test('a server that has not started yet has had no outage', () => {
  const awaited = { role: 'unreachable', from: 0, to: null, isBeforeStart: true } as const
  const roles = [
    { ...awaited, serverId: 1, from: 59_000 },
    { ...awaited, serverId: 2, to: 50_000 },
    { ...awaited, serverId: 3 },
  ]
  assert.deepEqual(
    eventsOf({ ...empty, now: 60_000, roles }).map(({ title, tone }) => [title, tone]),
    [['Server 3 has not been seen yet', 'warning']],
  )
})

test('an event names the host that the server had at the time', () => {
  const events = eventsOf({
    ...empty,
    elections: [election],
    membershipChanges: [
      { at: 500, version: '0x1', added: [], removed: [2, 3], changed: [] },
      { at: 600, version: '0x2', added: [2], removed: [], changed: [] },
    ],
    addresses: [
      { serverId: 2, address: 'old', to: 500 },
      { serverId: 3, address: 'zk3:2181', to: 500 },
      { serverId: 2, address: 'new', to: null },
    ],
  })
  assert.deepEqual(
    events.map(({ title }) => title),
    [
      'Server 2 (new) took over from server 3 (zk3:2181) in epoch 2',
      'Server 2 (new) was added',
      'Server 2 (old) was removed. Server 3 (zk3:2181) was removed',
    ],
  )
})

test('a forget names its subtree, or the ancestor that the user may see', () => {
  const forgotten = [
    { at: 2, zxid: '0x2a', path: '/app', isExact: true },
    { at: 1, zxid: null, path: '/app', isExact: false },
  ]
  const [exact, partial] = eventsOf({ ...empty, forgotten })
  assert.equal(exact.title, 'The earlier values of /app and all nodes below it were forgotten')
  assert.match(exact.detail!, /up to zxid 0x2a\.$/)
  assert.equal(partial.title, 'The earlier values of a subtree below /app were forgotten')
  assert.match(partial.detail!, /up to this time\.$/)
})
