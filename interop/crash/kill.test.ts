/** kill -9 at any moment: what was acknowledged is there afterwards, once; what was not is there once or not at all. */
import { test } from 'node:test'
import { RawSession } from '../../harness/raw-session.ts'
import { serversUnderTest } from '../../harness/servers-under-test.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import { Random } from '../differential/random.ts'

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

      const loads = Array.from({ length: writerCount }, (_, i) => new WriteLoad(`/w${i}`))
      for (let round = 0; round < roundCount; round++) {
        const writeCount = 1 + random.below(75)
        for (const load of loads) load.start(await RawSession.open(server.port))
        await Promise.all(loads.map((load) => load.awaitProgress(writeCount)))
        await server.kill()
        await Promise.all(loads.map((load) => load.stop()))
        await server.restart()
        await using reader = await RawSession.open(server.port)
        for (const load of loads) await load.verify(reader)
      }
    },
  )
