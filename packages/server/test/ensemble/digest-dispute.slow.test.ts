/** Members with wrong trees, on real sockets and files. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { until } from '../../../../harness/wait.ts'
import { corrupt } from '../../../replica/test/member/digests/corrupt.ts'
import { thisMachine } from '../../src/machine.ts'
import { assertReadable, create, placed, untilGroupsServe } from '../partitions/placed-units.ts'
import {
  createEnsemble,
  startEnsemble,
  type InProcessEnsemble,
  threeVoters,
} from '../../../../harness/in-process-ensemble.ts'
import { ReplicaPlace } from '../../src/storage/file-check/replica-place.ts'

const healthOf = (ensemble: InProcessEnsemble, id: number) =>
  ensemble.server(id).parts!.core.inspection.health
const replicaOf = (ensemble: InProcessEnsemble, id: number) =>
  ensemble.server(id).parts!.core.inspection.replica

/** Changes a logged value and its record's checksum, so that only the digest shows it. */
function falsifyLog(dataDir: string, value: string): void {
  const directory = join(dataDir, 'version-2')
  for (const name of readdirSync(directory).filter((each) => each.startsWith('log.'))) {
    const bytes = readFileSync(join(directory, name))
    const at = bytes.lastIndexOf(value)
    if (at < 0) continue
    bytes[at] ^= 1
    const endOf = (record: number): number => record + 12 + bytes.readInt32BE(record + 8)
    let start = 16
    while (endOf(start) < at) start = endOf(start) + 1
    bytes.writeUInt32BE(adler32(1, bytes, start + 12, endOf(start)) >>> 0, start + 4)
    return writeFileSync(join(directory, name), bytes)
  }
  assert.fail(`${value} is not in the log`)
}

async function assertRepaired(
  ensemble: InProcessEnsemble,
  wrong: number,
  path: string,
): Promise<void> {
  await ensemble.log(wrong).until('DIGEST_OUTVOTED')
  await ensemble.log(wrong).until('DATA_REPAIRED')
  for (const id of ensemble.ids) {
    const health = healthOf(ensemble, id)
    await until(() => health.notReady === undefined && health.dataProblems.length === 0)
    await until(() => health.repairCount === Number(id === wrong))
    await assertReadable(ensemble.server(id), path)
  }
}

describe('a digest dispute', { timeout: 180_000 }, () => {
  for (const [engine, role] of [
    ['zab', 'observer'],
    ['raft', 'follower'],
    ['paxos', 'observer'],
  ])
    it(`keeps an idle ${engine} ${role} from serving a wrong tree that it has loaded`, async (t) => {
      const roles = [...threeVoters, 'observer']
      const { ensemble, follower } = await startEnsemble(t, `quorate.consensus=${engine}`, roles)
      const wrong = role === 'observer' ? 4 : follower
      await create(ensemble.server(wrong), '/value')
      await ensemble.stop(wrong)
      falsifyLog(ensemble.directory(wrong), '/value')
      // The start would wait for these file calls, and the peers could outvote the server meanwhile.
      t.mock.method(ReplicaPlace.prototype, 'record', () => Promise.resolve())
      await ensemble.start(wrong)
      assert.equal(healthOf(ensemble, wrong).notReady, 'VERIFYING')
      await ensemble.log(wrong).until('TERM_STARTED')
      assert.equal(ensemble.server(wrong).mode, undefined)
      await assertRepaired(ensemble, wrong, '/value')
    })

  for (const settings of ['quorate.storage=rocksdb', 'quorate.consensus=raft'])
    it(`repairs a wrong leader under load, with ${settings}`, async (t) => {
      const { ensemble, leader, follower } = await startEnsemble(t, settings)
      await create(ensemble.server(follower), '/value')
      corrupt(replicaOf(ensemble, follower))
      await until(() => replicaOf(ensemble, leader).transferLeadership(follower))
      await until(() => replicaOf(ensemble, follower).state === 'leading')
      await until(async () => {
        try {
          await using client = await ensemble.client(leader)
          for (let count = 0; count < 2_000; count++) client.sendCreate('/n', '', 2)
          for (let count = 0; count < 2_000; count++) await client.reply()
        } catch {
          // An election can close the connection.
        }
        return replicaOf(ensemble, follower).repairCount === 1
      })
      await assertRepaired(ensemble, follower, '/value')
    })

  for (const group of [0, 1])
    it(`serves group ${group} without a majority, and repairs it when there is one`, async (t) => {
      const ensemble = await createEnsemble(
        t,
        'quorate.partitions=/t/*\nquorate.partitions.groups=1',
      )
      const start = (id: number): Promise<void> => ensemble.start(id, { ...thisMachine })
      for (const id of ensemble.ids) await start(id)
      for (const id of ensemble.ids) await untilGroupsServe(ensemble.server(id), 1)
      await create(ensemble.server(1), '/t', '/t/a')
      await placed(ensemble.server(1), ['/t/a'])
      const path = group === 0 ? '/value' : '/t/a/value'
      await create(ensemble.server(1), path)
      for (const id of ensemble.ids) await assertReadable(ensemble.server(id), path)
      await ensemble.stopAll()
      falsifyLog(join(ensemble.directory(2), group === 0 ? '' : 'groups/1'), path)
      for (const id of [1, 2]) await start(id)
      for (const serverId of [1, 2]) {
        const health = healthOf(ensemble, serverId)
        await until(() => health.dataProblems[0]?.state === 'disputed' && !health.notReady)
        assert.deepEqual(health.dataProblems, [{ state: 'disputed', serverId, group }])
        await create(ensemble.server(serverId), `/t/a/${serverId}`)
      }
      await start(3)
      await assertRepaired(ensemble, 2, path)
    })
})
