/** `quorate simulate --faults drill.outage` runs more seeds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { drills } from '../src/drills/drills.ts'
import { useSeedProcess } from './partitions/passes.ts'

const passes = useSeedProcess()
const faultNames = drills.map(({ name }) => name)

for (const [at, consensus] of consensusNames.entries()) {
  test(`${consensus} passes every drill, with and without partitions`, async () => {
    for (const partitions of [false, true]) {
      const { reports } = await passes({ seed: at + 1, consensus, partitions, faultNames })
      for (const name of faultNames) assert.equal(reports.get(`DRILL ${name}`), 1)
    }
  })

  test(`${consensus} replaces a leader whose links drop large packets`, async () => {
    for (const seed of [11, 12, 14, 31, 58, 127])
      await passes({ seed, consensus, partitions: false, faultNames: ['drill.large-packets'] })
  })
}

test('a default run ends with a drill', async () => {
  const { reports } = await passes({ seed: 1, durationMs: 0 })
  assert.ok(reports.has('DRILL drill.outage'))
})
