import assert from 'node:assert/strict'
import { it } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { startServer } from '../../src/index.ts'
import { until } from '../../../../harness/wait.ts'
import { limits, metricsOf, rolesOf, watchedEnsemble } from '../engines/watched-ensemble.ts'

for (const consensus of consensusNames) {
  it(`keeps the data of ${consensus} through a kill and a wipe`, limits, async () => {
    const settings = { snapCount: 20 }
    await using ensemble = await watchedEnsemble(consensus, { storage: 'rocksdb', settings })
    const { leader, follower, other } = await rolesOf(ensemble)
    const zk = await leader.client()
    await Promise.all(Array.from({ length: 100 }, (_, index) => zk.create(`/n${index}`, 'kept')))
    await follower.kill()
    await follower.start()
    await ensemble.settled()
    await other.wipe()
    await other.start()
    await ensemble.settled()
    for (const member of [follower, other]) {
      assert.equal(await (await member.client()).get('/n99'), 'kept')
      assert.equal((await metricsOf(member))['quorate_storage'], 'rocksdb')
    }
  })
}

it('waits out a full disk, and then serves what it had acknowledged', limits, async () => {
  const codes: string[] = []
  const log = { write: ({ code }: { readonly code: string }) => void codes.push(code) }
  await using server = await startServer({ storage: 'rocksdb', log })
  const zk = await server.client()
  await zk.create('/kept', 'kept')
  server.failDisk('ENOSPC')
  const refused = zk.create('/refused', '').catch(() => {})
  await until(() => codes.includes('DISK_FULL'))
  assert.equal(server.mode, undefined)
  server.repairDisk()
  await until(() => codes.includes('DISK_HAS_ROOM'))
  assert.equal(await (await server.client()).get('/kept'), 'kept')
  await refused
})
