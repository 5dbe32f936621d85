/** The rules of one server's election, against scripted notifications. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ElectionStart } from '../../../src/zab/election/election-ports.ts'
import { FastLeaderElection } from '../../../src/zab/election/fast-leader-election.ts'
import { zabDefaults } from '../../../src/zab/zab-ports.ts'
import { type Notification, noVote, PeerState } from '@quorate/protocol/peer/notification'
import { membershipOf, MemoryMemberships } from '../../world/memberships.ts'
import { VirtualTime } from '../../world/virtual-time.ts'
import { z11, z12 } from '../../world/transactions.ts'
import { neutralHost } from './neutral-host.ts'

type Heard = Partial<Notification>
const { following, leading, observing } = PeerState

/** Server 1 with the ledger 1:1, in round 1. */
function electing(voters = [1, 2, 3], pending?: number[], from: Partial<ElectionStart> = {}) {
  const clock = new VirtualTime()
  const memberships = new MemoryMemberships(membershipOf({ voters }))
  if (pending) memberships.lastSeen = membershipOf({ voters: pending, version: z11 })
  const sent: (Notification & { to: number })[] = []
  const calls: string[] = []
  const election = new FastLeaderElection({
    serverId: 1,
    options: { ...zabDefaults, reconfigEnabled: true },
    memberships,
    clock,
    report() {},
    transport: {
      send: (to, it) => sent.push({ ...it, to }),
      connectAll() {},
      restart() {},
      hasDelivered: true,
    },
    host: {
      ...neutralHost,
      voterLeft: (id, isElected) => calls.push(`${id} ${isElected}`),
      membershipSeen: () => [calls.push('seen'), start()],
    },
  })
  const start = (): void => election.start({ lastZxid: z11, currentEpoch: 1, ...from })
  /** @returns how many notifications the sender gets in return */
  const hear = (id: number, heard: Heard = {}) => {
    const before = sent.length
    const usual = {
      state: PeerState.looking,
      zxid: z11,
      peerEpoch: 1,
      version: 2,
      config: undefined,
    }
    election.received(id, { ...usual, leader: id, electionEpoch: election.round, ...heard })
    return sent.slice(before).filter(({ to }) => to === id).length
  }
  start()
  return { election, clock, sent, calls, start, hear }
}

const unusable: Record<string, Heard> = {
  'with a shorter log': { leader: 1, zxid: 0 },
  'with an older epoch': { leader: 1, peerEpoch: 0 },
  'from an observer': { leader: 1, state: observing },
  'from a follower of another epoch': { leader: 1, state: following, peerEpoch: 2 },
  'for a server that has lost its data': { zxid: -1, peerEpoch: 2 },
  'in a round that cannot be incremented': { leader: noVote, electionEpoch: 2 ** 52 + 1 },
  'from a follower of nobody': { leader: noVote, state: following, electionEpoch: 2 },
}
for (const [name, heard] of Object.entries(unusable))
  test(`a vote ${name} changes nothing`, () => {
    const { election, clock, hear } = electing()
    assert.deepEqual([hear(2, heard), hear(3, heard)], [0, 0])
    clock.run(200)
    assert.deepEqual([election.state, election.vote.leader, election.round], ['looking', 1, 1])
  })

test('an avoided server gets no vote, in this round or a later one', () => {
  const { election, hear } = electing(undefined, undefined, { avoided: new Set([3]) })
  for (const electionEpoch of [1, 2]) {
    hear(3, { electionEpoch })
    assert.equal(election.vote.leader, 1)
  }
})

test('a worse vote neither ends nor prolongs the wait for a better one', () => {
  const { election, clock, hear } = electing()
  hear(2)
  clock.run(199)
  hear(3, { zxid: 0 })
  assert.equal(election.state, 'looking')
  clock.run(1)
  assert.equal(election.state, 'following')
})

test('a silent leader is waited for again only once it has been heard', () => {
  for (const isHeard of [false, true]) {
    const { election, hear } = electing()
    election.suspect(3)
    if (isHeard) hear(3, { zxid: 0 })
    hear(2)
    assert.equal(election.state, isHeard ? 'looking' : 'following')
  }
})

test('a notification that arrives between two roles counts in the next election only', () => {
  for (const between of ['nothing', 'start', 'stop', 'designate']) {
    const { election, clock, hear, start } = electing()
    election.leave()
    hear(3, { electionEpoch: 9, state: leading })
    assert.equal(clock.step(), false)
    if (between === 'start') start()
    if (between === 'stop') election.stop()
    if (between === 'designate') election.designate('leading', election.vote)
    start()
    hear(2, { leader: 3, electionEpoch: 9, state: following })
    assert.equal(election.state, between === 'nothing' ? 'following' : 'looking')
  }
})

test('a vote is resent once per round to a voter whose connection was lost', () => {
  const { election, hear, sent, start } = electing()
  for (const step of [start, () => [start(), hear(2)]]) {
    step()
    sent.length = 0
    for (const id of [3, 3, 9]) election.connectionLost(id)
    assert.deepEqual(
      sent.map(({ to }) => to),
      [3],
    )
  }
})

test('a voter that has just left its leader is told of a better proposal at once', () => {
  for (const [heard, count] of [
    [{ zxid: 0 }, 1],
    [{ leader: 1 }, 0],
    [{ zxid: 0, electionEpoch: 2 }, 1],
  ] as const) {
    const { hear } = electing()
    hear(2, { leader: 3, state: following })
    assert.equal(hear(2, heard), count)
  }
})

test('a newer membership restarts an open election without the vote that came with it', () => {
  const { election, hear, calls } = electing()
  const newer = { config: 'version=5', electionEpoch: 2 }
  hear(2, newer)
  assert.equal(election.vote.leader, 1)
  election.designate('leading', election.vote)
  assert.deepEqual([hear(2, { ...newer, state: following }), calls], [0, ['seen']])
})

test('a leader counts only the electors that have left since its latest election', () => {
  const { hear, calls, start } = electing()
  for (const leavingId of [2, 3]) {
    for (const id of [2, 3]) hear(id, { leader: 1 })
    hear(leavingId, { leader: 1, electionEpoch: 9 })
    start()
  }
  assert.deepEqual(calls, ['2 true', '3 true'])
})

test('an answer is repeated at once only if the question, the answer or the connection has changed', () => {
  for (const change of [
    {},
    { leader: 3 },
    { zxid: 7 },
    { peerEpoch: 7 },
    { round: 7, electionEpoch: 7 },
  ]) {
    const { election, hear } = electing()
    const ask = () => hear(2, { electionEpoch: 1, ...change })
    const count = Math.min(1, Object.keys(change).length)
    election.designate('leading', election.vote)
    assert.deepEqual([hear(2), ask()], [1, count])
    election.designate('leading', { ...election.vote, ...change })
    assert.equal(ask(), count)
    election.restartConnections()
    assert.equal(ask(), 1)
  }
})

test('a voter of only the pending membership stands in ever longer turns, if it is ahead and may lead', () => {
  for (const [heard, part, pending, stands] of [
    [{ peerEpoch: 0, zxid: z12 }, 'candidate', [1], true],
    [{ peerEpoch: 2, zxid: 0 }, 'candidate', [1], false],
    [{ zxid: 0 }, 'elector', [1], false],
    [{ zxid: 0 }, 'candidate', [5], false],
  ] as const) {
    const { election, clock, hear } = electing([2, 3, 4], [...pending], { part })
    hear(2, heard)
    const turns = [200, 400, 800, 800, 800].map((ms) => (clock.run(ms), election.vote.leader === 1))
    assert.deepEqual(turns, [stands, false, stands, stands, false])
  }
})

test('the active voters elect one of their own when a voter of the pending membership has not won in 800 ms', () => {
  for (const [heard, round] of [
    [{}, 2],
    [{ leader: 2 }, 1],
    [{ state: leading }, 1],
  ] as const) {
    const { election, clock, hear } = electing([1, 2, 3], [4, 5])
    clock.run(600)
    hear(4, { zxid: 0, ...heard })
    for (const ms of [800, 2_000]) {
      clock.run(ms)
      assert.equal(election.round, round)
    }
    for (const id of [2, 4]) hear(id)
    clock.run(200)
    assert.deepEqual(
      [election.state, election.vote.leader],
      round === 2 ? ['following', 2] : ['looking', 4],
    )
  }
})
