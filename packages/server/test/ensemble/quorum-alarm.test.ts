import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { QuorumAlarm } from '../../src/ensemble/quorum-alarm.ts'
import { LineLog } from '../../../../harness/line-log.ts'

const committed = parseMembership(
  [1, 2, 3, 4, 5]
    .map((id) => `server.${id}=10.0.0.${id}:2888:3888:${id === 5 ? 'observer' : 'participant'}`)
    .join('\n'),
)
const looking = { sinceMs: 0, isLooking: true, electionCount: 1 }

function newAlarm(heardAtMsById: Readonly<Record<number, number>> = {}) {
  const log = new LineLog()
  const lastHeardAtMs = (id: number): number | undefined => heardAtMsById[id]
  const alarm = new QuorumAlarm({ serverId: 1, memberships: { committed }, log, lastHeardAtMs })
  return { alarm, lines: log.lines }
}

describe('QuorumAlarm', () => {
  it('warns after five seconds, and then at growing intervals of at most thirty', () => {
    const { alarm, lines } = newAlarm()
    for (let nowMs = 0; nowMs <= 100_000; nowMs += 1_000) alarm.ticked(nowMs, looking)
    assert.deepEqual(
      lines.map(({ fields }) => fields?.['durationMs']),
      [5_000, 15_000, 35_000, 65_000, 95_000],
    )
  })

  it('names the voters that refuse connections or are silent, and not one that has answered since', () => {
    const { alarm, lines } = newAlarm({ 2: 200, 3: 200 })
    alarm.dialFailed(2, '10.0.0.2:3888: ECONNREFUSED', 100)
    alarm.dialFailed(3, '10.0.0.3:3888: ECONNREFUSED', 300)
    alarm.ticked(5_000, looking)
    assert.deepEqual(lines[0].fields?.['unreachableServerIds'], [3, 4])
    assert.match(
      lines[0].message,
      /server 3 \(10.0.0.3:3888: ECONNREFUSED\), server 4 \(10.0.0.4:3888: no answer\)/,
    )
  })

  it('is silent during a term and during one long synchronisation, but not when joining fails repeatedly', () => {
    const { alarm, lines } = newAlarm()
    alarm.ticked(60_000, undefined)
    alarm.ticked(60_000, { ...looking, isLooking: false })
    assert.equal(lines.length, 0)
    alarm.ticked(60_000, { ...looking, isLooking: false, electionCount: 2 })
    assert.equal(lines[0].code, 'NO_QUORUM')
  })
})
