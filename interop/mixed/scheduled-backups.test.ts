/** Quorate members take backups under an Apache ZooKeeper leader, over TLS, also after one's backup disk is full. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { ServerProcess } from '../../harness/server-process.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { run as restoreCommand } from '../../packages/cli/src/restore/restore-command.ts'
import { untilArchived } from '../../packages/cli/test/restore/archive.ts'
import { runTool } from '../../packages/cli/test/tool-run.ts'

test('an observer takes over the backups from a full follower', { timeout: 240_000 }, async () => {
  const folder = scratchDirectory('scheduled-backups')
  const small = `${folder}/small`
  const large = `${folder}/large`
  const dataDirectory = `${folder}/data`
  const authority = new CertificateAuthority(folder)
  const configuration = [
    'sslQuorum=true',
    `ssl.quorum.keyStore.location=${authority.issue('peer').store}`,
    `ssl.quorum.trustStore.location=${authority.cert}`,
    'quorate.backup.interval=6s',
  ]
  mkdirSync(small)
  using disk = new SmallDisk(small, 1)
  const kinds = { voters: ['quorate', 'apache'], observers: ['quorate'] } as const
  await using ensemble = await Ensemble.create({ ...kinds, configuration })
  const follower = ensemble.member(1)
  const leader = ensemble.member(2)
  const observer = ensemble.member(3)
  follower.configure('quorate.backup.dir', small)
  observer.configure('quorate.backup.dir', large)
  await Promise.all([follower.start(), leader.start()])
  await leader.awaitServing('leader')
  await untilArchived(small)
  assert.ok(disk.freeMb < 1)
  await observer.start()
  await observer.awaitServing()

  await using zk = new ZooKeeper(follower.address)
  for (const path of ['/a', '/b', '/c']) await zk.create(path, 'x'.repeat(500_000))
  await follower.program.awaitOutput(/BACKUP_FAILED.*ENOSPC/)
  await untilArchived(large)
  await zk.create('/last', 'from the log')
  await untilArchived(large)
  assert.doesNotMatch(leader.program.output, /Unreasonable length/)
  assert.deepEqual((await runTool(restoreCommand, [large, dataDirectory])).notices, [])
  await using rescue = await ServerProcess.start(quorate, { dataDirectory })
  await using restored = new ZooKeeper(rescue.address)
  assert.deepEqual(await restored.getWithStat('/last'), await zk.getWithStat('/last'))
})
