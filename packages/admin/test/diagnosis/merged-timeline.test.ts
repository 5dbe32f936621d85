/** How the records of three members become one account. Times are in milliseconds. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { ObservedRole, RolePeriod } from '@quorate/server/features/diagnosis/role-periods'
import type { ElectionEvent, EventReport } from '@quorate/server/features/diagnosis/server-events'
import type { MemberRecord } from '../../src/v1/timeline/member-records.ts'
import { mergedElections, mergedMembershipChanges } from '../../src/v1/timeline/merged-events.ts'
import { isBeforeStart, mergedRoles } from '../../src/v1/timeline/merged-roles.ts'

const nowMs = 100_000

function record(
  serverId: number,
  events?: Partial<EventReport>,
  periods: RolePeriod[] = [],
): MemberRecord {
  const empty = { startedAtMs: 0, elections: [], membershipChanges: [], stalls: [] }
  return {
    serverId,
    periods,
    events: events && { ...empty, ...events },
    problem: events ? undefined : 'unreachable',
  }
}

/** Server 3 leads epoch 1, and server 2 leads epoch 2. */
function term(epoch: number) {
  return { epoch, leaderId: 4 - epoch }
}

function search(
  cause: string,
  [startedAtMs, atMs]: number[],
  epochs: { from?: number; to?: number },
): ElectionEvent {
  const previous = epochs.from === undefined ? undefined : term(epochs.from)
  const result = epochs.to === undefined ? undefined : { ...term(epochs.to), atMs }
  return { startedAtMs, cause, reason: '', previous, result }
}

/** @param searches of servers 1, 2 and 3; undefined for a missing record */
function elections(...searches: (ElectionEvent | undefined)[]): string[] {
  const records = searches.map((each, at) => record(at + 1, each && { elections: [each] }))
  return mergedElections(records).map(
    ({ serverId = 'all', cause, startedAtMs, result }) =>
      `${serverId} ${cause} ${startedAtMs}-${result?.atMs ?? ''}`,
  )
}

describe('merged elections', () => {
  const change = { from: 1, to: 2 }
  const lost = search('LEADER_LOST', [1_000, 1_100], change)

  it('show the real election, and none for a server that starts later', () => {
    const start = search('STARTUP', [26_000, 26_100], { to: 2 })
    assert.deepEqual(elections(lost, lost, start), ['all LEADER_LOST 1000-1100'])
    assert.deepEqual(elections(undefined, undefined, start), [])
  })

  it('show the first election, even if its leader has lost its record', () => {
    const start = search('STARTUP', [0, 100], { to: 1 })
    assert.deepEqual(elections(start, start, undefined), ['all STARTUP 0-100'])
    assert.deepEqual(elections(undefined, undefined, start), ['all STARTUP 0-100'])
  })

  it('take the cause from the previous leader, or from a follower that heard it', () => {
    const transfer = search('LEADER_HANDED_OVER', [990, 1_120], change)
    assert.deepEqual(elections(lost, lost, transfer), ['all LEADER_HANDED_OVER 1000-1100'])
    assert.deepEqual(elections(transfer, lost, undefined), ['all LEADER_HANDED_OVER 1000-1100'])
  })

  it('name a member that missed the election, or lost only its own connection', () => {
    const paused = search('LEADER_WITHOUT_QUORUM', [9_000, 9_100], change)
    assert.deepEqual(elections(lost, lost, paused), [
      'all LEADER_LOST 1000-1100',
      '3 LEADER_WITHOUT_QUORUM 9000-9100',
    ])
    const rejoin = search('LEADER_SILENT', [5, 10], { from: 1, to: 1 })
    assert.deepEqual(elections(rejoin, undefined, undefined), ['1 LEADER_SILENT 5-10'])
  })

  it('show an open search as an election only while no member has a leader', () => {
    const open = search('LEADER_LOST', [5_000], { from: 2 })
    assert.deepEqual(elections(open, undefined, open), ['all LEADER_LOST 5000-'])
    assert.equal(elections(open, lost, lost).at(-1), '1 LEADER_LOST 5000-')
  })
})

it('shows a membership change once, as the members saw it that were present', () => {
  const seen = { atMs: 10, version: 7, added: [4], removed: [], changed: [], previous: [] }
  const records = [{ ...seen, atMs: 5, added: [3, 4] }, { ...seen, atMs: 900 }, seen].map(
    (each, at) => record(at + 1, { membershipChanges: [each] }),
  )
  assert.deepEqual(mergedMembershipChanges(records), [seen])
})

function period(serverId: number, role: ObservedRole, fromMs: number, toMs?: number): RolePeriod {
  return { serverId, role, fromMs, toMs }
}

function rolesOfThird(...records: MemberRecord[]): string {
  return mergedRoles(records, nowMs)
    .flatMap(({ serverId, role, fromMs }) => (serverId === 3 ? `${role} ${fromMs}` : []))
    .join(', ')
}

describe('merged roles', () => {
  const leader = record(1, {}, [
    period(1, 'leader', 0),
    period(3, 'follower', 0, 10_000),
    period(3, 'unreachable', 10_000, 20_000),
    period(3, 'follower', 20_000),
  ])

  it('end an outage when the member starts again', () => {
    const own = [period(3, 'looking', 15_000, 19_000), period(3, 'follower', 19_000)]
    const restarted = record(
      3,
      { elections: [search('STARTUP', [15_000, 19_000], { to: 1 })] },
      own,
    )
    assert.equal(
      rolesOfThird(leader, restarted),
      'follower 0, unreachable 10000, looking 15000, follower 19000',
    )
  })

  it('show the outage of a member that was paused or partitioned, or reports no events', () => {
    const first = search('STARTUP', [0, 0], { to: 1 })
    const stalls = [{ kind: 'event-loop' as const, startedAtMs: 9_000, durationMs: 11_000 }]
    const partition = search('LEADER_SILENT', [9_000, 20_000], { from: 1, to: 1 })
    for (const events of [
      { elections: [first], stalls },
      { elections: [first, partition] },
      undefined,
    ])
      assert.equal(
        rolesOfThird(leader, record(3, events, [period(3, 'follower', 0)])),
        'follower 0, unreachable 10000, follower 20000',
      )
  })

  it('do not believe a partitioned member that the others were unreachable', () => {
    const partitioned = record(2, {}, [
      period(2, 'looking', 0),
      period(3, 'unreachable', 30_000, 40_000),
    ])
    assert.equal(rolesOfThird(leader, partitioned, record(3)), rolesOfThird(leader, record(3)))
  })

  it('do not believe a leader that wakes up after it was replaced', () => {
    const starts = [search('STARTUP', [0, 0], { to: 1 })]
    const stalls = [{ kind: 'event-loop' as const, startedAtMs: 25_000, durationMs: 15_000 }]
    const periods = [period(2, 'leader', 0, 40_100), period(3, 'unreachable', 40_001, 43_001)]
    const woken = record(2, { elections: starts, stalls }, periods)
    assert.equal(rolesOfThird(leader, woken, record(3)), rolesOfThird(leader, record(3)))
  })

  it('leave a gap where nobody saw the member', () => {
    const periods = [period(3, 'follower', 0, 10), period(3, 'unreachable', 20, 30)]
    assert.equal(
      rolesOfThird(record(1, {}, periods), record(3)),
      'follower 0, unknown 10, unreachable 20, unknown 30',
    )
  })
})

describe('an unreachable member', () => {
  const absent = period(3, 'unreachable', 9_000)
  const ran = period(3, 'follower', 0, 5_000)
  const unknown = { hasRunBefore: () => false }

  it('has not failed if it has never been seen, for five minutes', () => {
    assert.ok(isBeforeStart(absent, { ...unknown, periods: [absent], changes: [], nowMs }))
    assert.ok(
      !isBeforeStart(absent, { ...unknown, periods: [absent], changes: [], nowMs: 400_000 }),
    )
  })

  it('has failed if it has run, unless it was added again since', () => {
    const added = { atMs: 9_010, version: 7, added: [3], removed: [], changed: [], previous: [] }
    assert.ok(!isBeforeStart(absent, { ...unknown, periods: [ran, absent], changes: [], nowMs }))
    assert.ok(
      isBeforeStart(absent, { ...unknown, periods: [ran, absent], changes: [added], nowMs }),
    )
  })

  it('has failed if stored data shows that it has run, unless it has just been added', () => {
    const added = { atMs: 9_010, version: 7, added: [3], removed: [], changed: [], previous: [] }
    const account = { periods: [absent], nowMs, hasRunBefore: () => true }
    assert.ok(!isBeforeStart(absent, { ...account, changes: [] }))
    assert.ok(isBeforeStart(absent, { ...account, changes: [added] }))
  })
})
