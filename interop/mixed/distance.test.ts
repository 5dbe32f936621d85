/** Early commits between real servers that are 40 ms apart: in every mode, and beside Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Conditions } from '../../bench/servers/conditions.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { until } from '../../harness/wait.ts'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { mirrorMode } from '../changes/mirror-mode.ts'
import { separate } from '../mode-servers.ts'

/** With Zab, the last voter leads first. */
const cases: readonly (readonly [mode: string, voters: readonly ('apache' | 'quorate')[]])[] = [
  ['zab', ['apache', 'quorate', 'quorate']],
  ['zab', ['quorate', 'quorate', 'apache']],
  ['zab,tls', ['quorate', 'quorate', 'quorate']],
  ['raft,rocksdb', ['quorate', 'quorate', 'quorate']],
  ['paxos', ['quorate', 'quorate', 'quorate']],
  ['raft,partitions,tls', ['quorate', 'quorate', 'quorate']],
]

for (const [name, voters] of cases) {
  const title = `${name} with ${voters.join(', ')}: every member shows each acknowledged write after a sync`
  test(title, { timeout: 240_000 }, async () => {
    const mode = mirrorMode(name)
    const configuration = mode.configuration.filter((it) => !/^(?:tick|snap|autopurge)/.test(it))
    using conditions = new Conditions({ rttMs: 40 })
    await using ensemble = await Ensemble.create({ voters, configuration })
    await separate(ensemble, conditions)
    await ensemble.startInOrder(name.startsWith('zab') ? [2, 3] : [1, 2, 3])
    await using stack = new AsyncDisposableStack()
    if (mode.isPartitioned)
      await stack.use(new PartitionOperator(ensemble.connectString)).untilSettled()
    const clients = ensemble.members.map(({ address }) =>
      stack.use(new ZooKeeper(address, { ...mode.clientOptions, timeout: 60_000 })),
    )
    let version = 0
    const assertVisible = () =>
      Promise.all(
        clients.map(async (zk) => {
          await zk.sync('/counter')
          assert.equal((await zk.exists('/counter'))?.version, version)
        }),
      )
    const writeEverywhere = async () => {
      for (const zk of clients) {
        await zk.set('/counter', 'value', { version: version++ })
        await assertVisible()
      }
    }

    await clients[0]!.create('/counter', '')
    for (let term = 0; term < 2; term++) {
      const leader = await ensemble.awaitLeader()
      const isCurrent = (id: number) => voters[id - 1] === 'quorate'
      const expected = [1, 2, 3].filter(
        (id) => id !== leader.id && isCurrent(id) && isCurrent(leader.id),
      )
      const early = () =>
        [1, 2, 3].filter((id) => leader.log().includes(`a round trip to server ${id} `))
      await until(async () => {
        await writeEverywhere()
        return early().length >= expected.length
      })
      for (let round = 0; round < 3; round++) await writeEverywhere()
      assert.deepEqual(early(), expected)
      // The leader dies before the acknowledgement of an early commit reaches it.
      await clients[(expected[0] ?? 1) - 1]!.set('/counter', 'last', { version: version++ })
      await ensemble.killAndRestart(leader)
      await assertVisible()
    }
  })
}
