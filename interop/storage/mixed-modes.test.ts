/** One ensemble of an Apache ZooKeeper server, a Quorate server in memory and one on RocksDB. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { assertEqualTrees, assertNoDigestDiffers } from '../mixed/equal-trees.ts'
import { mixedOptions } from '../mixed/mixed-options.ts'
import { Ballast } from './ballast.ts'

test(
  'snapshots pass between RocksDB, memory and Apache ZooKeeper',
  { timeout: 400_000 },
  async (t) => {
    await using ensemble = await Ensemble.create(
      mixedOptions({
        voters: ['quorate', 'quorate', 'apache'],
        properties: { 'zookeeper.forceSnapshotSync': 'true' },
      }),
    )
    const memory = ensemble.member(1)
    const stored = ensemble.member(2)
    const apache = ensemble.member(3)
    stored.configure('quorate.storage', 'rocksdb')
    stored.configure('quorate.storage.cacheMb', '1')
    await ensemble.startInOrder([2, 3])
    assert.equal((await serverMetrics(stored.port)).get('quorate_storage'), 'rocksdb')

    /** The learner misses some writes, and the leader sends it a snapshot. */
    async function sends(leader: EnsembleMember, learner: EnsembleMember): Promise<void> {
      await learner.kill()
      // Without Apache's server, the two others elect the one with the newest history, or else the higher ID.
      await leader.awaitServing('leader')
      await ensemble.awaitServing()
      await new Ballast(`/from-${leader.id}-to-${learner.id}`, 200).write(leader.port)
      await learner.start()
      await learner.awaitServing('follower')
      await learner.program.awaitOutput(/Getting a snapshot from leader|SYNCHRONISING.*SNAP/)
      await assertEqualTrees(ensemble)
      await assertNoDigestDiffers(ensemble)
    }

    await t.test('from Apache ZooKeeper to RocksDB', () => sends(apache, stored))
    await t.test('from RocksDB to Apache ZooKeeper', () => sends(stored, apache))
    await t.test('from RocksDB to memory', () => sends(stored, memory))
    await t.test('from memory to RocksDB', async () => {
      await stored.kill()
      await apache.awaitServing('leader')
      await memory.awaitServing('follower')
      await new Ballast('/from-memory', 200).write(memory.port)
      await apache.kill()
      await stored.start()
      await memory.awaitServing('leader')
      await stored.awaitServing('follower')
      await stored.program.awaitOutput(/SYNCHRONISING.*SNAP/)
      await assertEqualTrees(ensemble)
      await assertNoDigestDiffers(ensemble)
    })
  },
)
