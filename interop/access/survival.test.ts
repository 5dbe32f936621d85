/** Users, grants and revocations survive everything that rewrites a server's files. The tests of the runbooks cover joined clusters. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Ensemble, startAll, threeServers } from '../../harness/ensemble.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import {
  type Administer,
  adminLines,
  adminLogin,
  administrator,
  logIn,
  passwordFile,
} from './administrator.ts'

const limits = { timeout: 240_000 }

async function separate({ address }: ServerProcess): Promise<Administer> {
  const quorate = administrator(address)
  await using zk = await logIn(address, adminLogin)
  for (const path of ['/apps', '/apps/orders', '/apps/billing']) await zk.create(path, '')
  await quorate('users add orders --password-file', passwordFile('first'))
  await quorate('grants add orders /apps/orders --allow write')
  await quorate('users revoke retired')
  await quorate('grants mode enforce')
  return quorate
}

async function assertSeparated({ address }: ServerProcess): Promise<void> {
  await using zk = await logIn(address, 'orders:first')
  await assert.rejects(zk.get('/apps/billing'), { code: 'NoAuth' })
  await zk.set('/apps/orders', 'changed')
  for (const login of ['orders:wrong', 'retired:first'])
    await assert.rejects(logIn(address, login), { code: 'AuthFailed' })
}

const linesByLayout = {
  plain: [],
  partitioned: [
    'quorate.partitions=/apps/*',
    'quorate.partitions.groups=1',
    'quorate.storage=rocksdb',
  ],
}

for (const [layout, lines] of Object.entries(linesByLayout))
  test(`the rules survive each kind of restore of a ${layout} server`, limits, async () => {
    const scheduled = scratchDirectory('scheduled')
    const file = join(scratchDirectory('manual'), 'backup')
    const configuration = [...adminLines, ...lines]
    await using source = await startQuorate({
      configuration: [...configuration, `quorate.backup.dir=${scheduled}`],
    })
    // The scheduled backup then has the rules only in its logs.
    await source.program.awaitLogRecord('BACKUP_SAVED')
    const quorate = await separate(source)
    await quorate('backup', file)
    const point = ['--to-time', new Date().toISOString()]
    await quorate('grants mode off')
    await source.stop(60_000)

    for (const [from, ...options] of [
      [file],
      [scheduled, ...point],
      [source.dataDirectory, ...point],
    ]) {
      const dataDirectory = scratchDirectory('restored')
      await quorate('restore', from!, dataDirectory, ...options)
      await using restored = await startQuorate({ configuration, dataDirectory })
      await assertSeparated(restored)
    }

    await using running = await startQuorate({ configuration: adminLines })
    const [origin] = await running.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
    const headers = {
      authorization: `digest ${adminLogin}`,
      'content-type': 'application/octet-stream',
    }
    const upload = await fetch(`${origin}/commands/restore`, {
      method: 'POST',
      headers,
      body: readFileSync(file),
    })
    assert.equal(upload.status, 200, await upload.text())
    await assertSeparated(running)
    assert.match(await administrator(running.address)('users'), /orders/)
  })

test('the rules survive a wiped member, both conversions and a recovery', limits, async () => {
  await using ensemble = await Ensemble.start({ ...threeServers, configuration: adminLines })
  const { members } = ensemble
  const survivor = ensemble.member(1)
  const files = members.map(({ configurationFile }) => configurationFile)
  const quorate = await separate(survivor)

  await survivor.kill()
  rmSync(join(survivor.dataDirectory, 'version-2'), { recursive: true })
  await survivor.restart()
  await assertSeparated(survivor)

  await Promise.all(members.map((member) => member.kill()))
  await quorate('convert --to paxos --yes', ...files)
  await quorate('convert --storage rocksdb --yes', survivor.configurationFile)
  await startAll(members)
  for (const member of members) await assertSeparated(member)

  await Promise.all(members.map((member) => member.kill()))
  await quorate('recover --commit --yes', survivor.configurationFile)
  await survivor.restart()
  await assertSeparated(survivor)
  assert.match(await quorate('users'), /orders/)
})
