import { it } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { send } from '../admin-fixture.ts'

const common = { 'quorate.admin.requestsPerSecond': 0, 'jute.maxbuffer': 100_000, tickTime: 200 }

for (const [consensus, mode, more] of [
  ['zab', 'a partitioned tree', { 'quorate.partitions': '/app/*', 'quorate.partitions.groups': 1 }],
  ['raft', 'RocksDB', { 'quorate.storage': 'rocksdb' }],
  ['paxos', 'a tree in memory', {}],
] as const)
  it(`every server counts a large value until it is deleted, with ${consensus} and ${mode}`, async () => {
    const settings = { ...common, ...more }
    await using ensemble = await startEnsemble(2, { admin: true, consensus, settings })
    const allShow = async (count: number): Promise<void> => {
      const line = `\nquorate_nodes_near_limit ${count}\n`
      for (const { adminUrl } of ensemble.members)
        await until(async () => (await send(`${adminUrl}/metrics`)).text.includes(line))
    }
    const zk = await ensemble.members[0].client()
    await zk.create('/app/unit/large', 'x'.repeat(80_000), { createParents: true })
    await allShow(1)
    await zk.delete('/app/unit/large')
    await allShow(0)
  })
