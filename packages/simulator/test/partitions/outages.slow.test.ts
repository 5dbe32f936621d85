import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { channelAfterOutage, returnUnderLoad } from './outages.ts'
import { play } from './play.ts'

for (const [at, consensus] of consensusNames.entries()) {
  test(`lanes return to the local ${consensus} replica without losing or repeating an event`, async () => {
    for (let seed = 4 * at; seed < 4 * at + 4; seed++) {
      const storage = seed % 2 === 0 ? 'memory' : 'stored'
      const settings = { leaderDiskLagMs: 0, zxidCounterMax: 0xffff_fffe }
      await play({ seed, consensus, storage, settings, groups: 1 }, returnUnderLoad)
    }
  })

  test(`a server reaches a remote ${consensus} group within 3 s after an outage of minutes`, async () => {
    const options = { partitions: { checkpointIntervalMs: 5_000 } }
    await play({ ...options, consensus, observerCount: 1, groups: 1 }, (bed) =>
      channelAfterOutage(bed, 120_000 + 1_300 * at),
    )
  })
}
