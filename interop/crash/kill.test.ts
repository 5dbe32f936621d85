/** kill -9 at any moment: what was acknowledged is there afterwards, once; what was not is there once or not at all. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { serversUnderTest } from '../../harness/servers-under-test.ts'
import { Random } from '../differential/random.ts'
import { AcknowledgedWriter, writeUntilKilled } from './acknowledged-writer.ts'

const roundCount = 30
const writerCount = 4
const seed = 1

for (const underTest of serversUnderTest)
  test(
    `${underTest.name} keeps acknowledged writes over ${roundCount} crashes`,
    { timeout: 240_000 },
    async () => {
      const random = new Random(seed)
      // A low snapCount makes some crashes happen during snapshots.
      await using server = await underTest.start({ configuration: ['snapCount=200'] })

      const writers = Array.from(
        { length: writerCount },
        (_, i) => new AcknowledgedWriter(`/w${i}`),
      )
      for (const writer of writers) await writer.prepare(server.port)
      for (let round = 0; round < roundCount; round++) {
        const writeCount = 1 + random.below(300)
        await writeUntilKilled(writers, {
          port: server.port,
          writeCount,
          kill: () => server.kill(),
        })
        await server.restart()
        for (const writer of writers) await writer.verify(server.port)
      }
      assert.ok(writers.every(({ acknowledgedCount }) => acknowledgedCount > 0))
    },
  )
