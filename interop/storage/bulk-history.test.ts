/** The history of a bulk load, whose values are only in the log at first. The modes mostly wait, so they run at the same time. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { until } from '../../harness/wait.ts'
import { mirrorMode } from '../changes/mirror-mode.ts'

const path = '/tenants/a'
const count = 5_000
const valueOf = (index: number): string => String(index).padEnd(1_500, ` ${index}`)

async function checkBulkLoad(features: string): Promise<void> {
  const { configuration, clientOptions } = mirrorMode(features)
  await using ensemble = await Ensemble.start({
    ...threeServers,
    configuration: [...configuration, 'quorate.history.maxSizeMb=12'],
  })
  const connect = (address: string) =>
    new ZooKeeper(address, { ...clientOptions, onExpired: 'renew' })
  await using zk = connect(ensemble.connectString)
  await zk.create(path, '', { createParents: true })
  let from: string | undefined
  for await (const item of zk.changes(path, { initial: true })) {
    from = item.cursor
    if (item.type === 'ready') break
  }
  for (let first = 0; first < count; first += 250)
    await Promise.all(Array.from({ length: 250 }, (_, at) => zk.set(path, valueOf(first + at))))

  const restartAndRead = async (): Promise<void> => {
    await Promise.all(ensemble.members.map((member) => member.kill()))
    await ensemble.startInOrder([1, 2, 3])
    for (const member of ensemble.members) {
      await using reader = connect(member.address)
      let index = 0
      for await (const { value } of reader.changes(path, { from })) {
        assert.equal(value, valueOf(index))
        if (++index === count) break
      }
    }
  }
  await restartAndRead()
  const copiedCount = (): number =>
    readdirSync(ensemble.directory, { recursive: true }).filter((name) =>
      /values\.\w+$/.test(String(name)),
    ).length
  await until(() => copiedCount() >= 6, { what: 'copies of the values', timeoutMs: 240_000 })
  await restartAndRead()
  for (const member of ensemble.members) assert.doesNotMatch(member.log(), /CHANGES_DROPPED/)
}

describe(
  'the history of a bulk load survives purges and kills',
  { concurrency: true, timeout: 600_000 },
  () => {
    for (const features of ['zab,tls', 'raft,partitions', 'paxos,rocksdb'])
      test(`with ${features}`, () => checkBulkLoad(features))
  },
)
