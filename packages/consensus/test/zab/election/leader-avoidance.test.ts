/** Which failed leaders server 1 stops voting for. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { zabDefaults } from '../../../src/zab/zab-ports.ts'
import { LeaderAvoidance, type RoleProgress } from '../../../src/zab/leader-avoidance.ts'

type Attempt = [
  leaderId: number,
  progress: RoleProgress | 'served',
  durationMs?: number,
  lostId?: number,
]
const blocked: Attempt = [3, 'no-epoch']
const rejected: Attempt = [2, 'epoch']
const brief: Attempt = [2, 'no-epoch', 499]

const cases: [string, Attempt[], number[]][] = [
  ['a leader that begins no epoch in 500 ms is avoided', [blocked, brief], [3]],
  [
    'an epoch or a transfer is no failure',
    [
      [3, 'epoch'],
      [2, 'transfer'],
    ],
    [],
  ],
  [
    'a server that cannot lead avoids a leader that rejects it',
    [
      [1, 'no-epoch'],
      [2, 'epoch'],
    ],
    [1, 2],
  ],
  ['a leader that may have crashed is excused', [[3, 'no-epoch', 500, 3]], []],
  ['a leader whose follower may have crashed excuses itself', [[1, 'no-epoch', 500, 3]], []],
  ['the crash of a third server is no excuse', [[3, 'no-epoch', 500, 2]], [3]],
  [
    'only one failure is excused',
    [
      [3, 'no-epoch', 500, 3],
      [2, 'no-epoch', 500, 2],
    ],
    [2],
  ],
  [
    'avoidance outlasts three failures of other leaders',
    [blocked, brief, brief, blocked, brief],
    [3],
  ],
  ['avoidance ends with the fourth', [blocked, brief, brief, blocked, brief, brief], []],
  [
    'a server that stands aside runs again if the leader that rejects it keeps being elected',
    [[1, 'no-epoch'], rejected, rejected, rejected, rejected, rejected],
    [],
  ],
  ['avoidance ends with a term', [blocked, [2, 'served']], []],
]
for (const [name, attempts, expected] of cases)
  test(name, () => {
    const avoidance = new LeaderAvoidance({ ...zabDefaults, serverId: 1 })
    for (const [leaderId, progress, durationMs = 500, lostId = 0] of attempts) {
      avoidance.began(leaderId, 0)
      if (lostId > 0) avoidance.peerLost(lostId)
      if (progress === 'served') avoidance.served()
      else avoidance.ended(progress, durationMs)
    }
    assert.deepEqual([...avoidance.avoided], expected)
  })
