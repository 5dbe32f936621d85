import assert from 'node:assert/strict'
import { it } from 'node:test'
import { autopilotReport } from '@quorate/server/four-letter-words/autopilot-word'
import { autopilotLines } from '../../src/status/autopilot-lines.ts'

it('prints one line if autopilot is off', () => {
  assert.deepEqual(autopilotLines(autopilotReport()), ['Autopilot: off.', ''])
})

it('prints the members and the five newest decisions, without control characters', () => {
  const report = autopilotReport({
    load: {},
    autopilot: {
      status: () => ({
        enabled: true,
        isLeader: true,
        state: 'no-spare',
        reason: 'Voter 2 has failed.',
        targetVoters: 3,
        wantedObservers: 2,
        failureTolerance: 0,
        members: [
          {
            id: 1,
            isVoter: true,
            zone: 'east',
            state: 'active',
            isHealthy: true,
            forMs: 7_200_000,
          },
          { id: 2, isVoter: true, state: 'active', isHealthy: false, forMs: 301_000 },
          { id: 10, isVoter: false, state: 'leaving' },
        ],
        decisions: Array.from({ length: 7 }, (_, id) => ({
          atMs: id * 1_000,
          action: 'join',
          serverId: id,
          reason: id === 6 ? 'Asked.' : '\u001b[2J\n',
        })),
      }),
    },
  })
  const lines = autopilotLines(report)
  assert.deepEqual(lines.slice(0, 10), [
    'Autopilot: no-spare. Voter 2 has failed.',
    'Voters: 2 (target 3). Observers: 1 (wanted 2). Failure tolerance: 0.',
    '',
    'ID  TYPE      ZONE  STATE    SEEN BY LEADER',
    '1   voter     east  active   healthy for 2 h',
    '2   voter     -     active   unhealthy for 5 min',
    '10  observer  -     leaving  -',
    '',
    'TIME                  DECISION  ID  REASON',
    '1970-01-01T00:00:06Z  join      6   Asked.',
  ])
  assert.equal(lines.length, 15)
  assert.doesNotMatch(lines.join(''), /\p{Cc}/u)
})
