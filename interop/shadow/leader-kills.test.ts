/** A shadow in each storage mode follows Apache ZooKeeper under load, from a fuzzy snapshot on. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Perms } from '@quorate/protocol/client/acl'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Ensemble } from '../../harness/ensemble.ts'
import { KazooLoad } from '../mixed/migration/kazoo-load.ts'
import { mixedOptions, superUser } from '../mixed/mixed-options.ts'
import { ShadowProcess } from './shadow-process.ts'

const owner = { perms: Perms.all, id: { scheme: 'digest', id: digestId('owner:secret') } }
const reader = { perms: Perms.read, id: { scheme: 'world', id: 'anyone' } }

/** Writes what the kazoo load does not: ACLs, nodes under a quota, and failed multis. */
async function writeMore(zk: ZooKeeper, round: number): Promise<void> {
  const path = await zk.create('/limited/n', 'value', { sequential: true })
  await zk.setAcl(path, round % 2 === 0 ? [owner] : [owner, reader])
  await assert.rejects(zk.transaction().set(path, 'lost').delete('/missing').commit())
}

test(
  'ten leader kills and a reconfiguration cause no false difference',
  { timeout: 400_000 },
  async (t) => {
    await using ensemble = await Ensemble.start(
      mixedOptions({
        voters: ['apache', 'apache', 'apache'],
        configuration: ['4lw.commands.whitelist=srvr', 'reconfigEnabled=true'],
        properties: { 'znode.container.checkIntervalMs': '2000' },
      }),
    )
    await using zk = new ZooKeeper(ensemble.connectString)
    await zk.addAuth('digest', superUser)
    for (const path of ['/limited', '/zookeeper/quota/limited']) await zk.create(path, '')
    await zk.create('/zookeeper/quota/limited/zookeeper_limits', 'count=100000,bytes=-1')
    await zk.create('/zookeeper/quota/limited/zookeeper_stats', 'count=0,bytes=0')
    // Writes continue while the leader sends these. The shadows sample them first, and may not read every other one.
    await Promise.all(
      Array.from({ length: 200 }, (_, i) =>
        zk.create(`/ballast${i}`, 'x'.repeat(30_000), {
          acl: i % 2 === 0 ? [owner] : [owner, reader],
        }),
      ),
    )
    const load = await KazooLoad.start(ensemble.connectString)
    t.after(() => load.dispose())
    await using inMemory = await ShadowProcess.start(ensemble, {
      args: ['--set', 'snapCount=1000'],
    })
    await using stored = await ShadowProcess.start(ensemble, {
      args: ['--set', 'quorate.storage=rocksdb'],
    })
    const shadows = [inMemory, stored]
    const followedLeader = async () => {
      const leader = await ensemble.awaitLeader()
      const epoch = ((await leader.awaitServing()).zxid >> 32n).toString(16)
      for (const shadow of shadows)
        await shadow.awaitLine(new RegExp(`Following server ${leader.id} .* 0x${epoch}\\w{8}\\.`))
      return leader
    }

    for (const shadow of shadows) await shadow.awaitComparisons()
    await ensemble.killInTurn({
      killCount: 10,
      roles: ['leader'],
      async beforeKill(_leader, round) {
        await followedLeader()
        await zk.sync()
        await writeMore(zk, round)
      },
      async whileDown(leader) {
        await ensemble.awaitLeader()
        // Its log may have a gap from an earlier election (ZOOKEEPER-4712), which would be a true difference.
        rmSync(join(leader.dataDirectory, 'version-2'), { recursive: true })
      },
    })
    assert.deepEqual((await load.end()).violations, [])
    const removed = await followedLeader()
    // The reply may be lost together with the leadership.
    await zk.reconfig({ leaving: String(removed.id) }).catch(() => {})
    await removed.kill()
    await followedLeader()
    await zk.sync()
    assert.doesNotMatch((await zk.getConfig()).config, new RegExp(`server.${removed.id}=`))
    await writeMore(zk, 0)

    for (const shadow of shadows) {
      const report = await shadow.report(0, 'SIGTERM')
      t.diagnostic(JSON.stringify({ ...report, notShown: undefined }))
      assert.deepEqual(report.differences, [])
      assert.ok(report.leaderChanges >= 11 && report.reads > 100 && report.readsDenied > 0)
      assert.ok(report.transactions > 500 && report.digests > 0.8 * report.transactions)
      const isUnsafe = report.findings.some(({ code }) => code === 'VERSION_UNSAFE')
      assert.equal(isUnsafe, report.versions[0]!.startsWith('3.9.3'))
    }
  },
)
