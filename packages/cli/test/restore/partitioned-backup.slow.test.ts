/** Backups of a partitioned server whose units keep moving, and the requests that it refuses. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { startServer } from '@quorate/testkit'
import type { Tree } from '@quorate/tree/tree'
import { administratorSettings } from '../../../admin/test/admin-fixture.ts'
import { loadBackup } from '../../../data-tools/src/restore/load-source.ts'
import { run as backupCommand } from '../../src/backup/backup-command.ts'
import { run as partitionsCommand } from '../../src/partitions/partitions-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const passwordFile = join(scratch, 'password')
const login = ['--digest-user', 'super', '--digest-password-file', passwordFile]
writeFileSync(passwordFile, 'test-password')
const settings = {
  ...administratorSettings,
  'admin.rateLimiterIntervalInMS': 0,
  'quorate.partitions': '/t/*',
  'quorate.partitions.groups': 2,
}
const counters = ['/t/a', '/t/b', '/plain'] as const

function valueAt({ znodes }: Tree, path: string): number {
  const bytes = utf8Encode(path)
  return Number(utf8Decode(znodes.dataCopy(znodes.find(bytes, 0, bytes.length))!))
}

test(
  'each backup is one moment of all groups while a unit moves',
  { timeout: 90_000 },
  async () => {
    await using server = await startServer({ admin: true, settings })
    await using zk = new ZooKeeper(server.connectString)
    for (const path of ['/t', ...counters]) await zk.create(path, '0')
    await Promise.all(
      Array.from({ length: 50 }, (_, i) => zk.create(`/t/a/${i}`, 'x'.repeat(9_000))),
    )
    const done = new AbortController()
    const moves: number[] = []
    const counting = (async () => {
      for (let value = 1; !done.signal.aborted; value++)
        for (const path of counters) await zk.set(path, String(value))
    })()
    const moving = (async () => {
      for (let i = 0; !done.signal.aborted; i++) {
        const args = ['move', '/t/a', String(i % 3), '--server', server.connectString, ...login]
        if ((await runTool(partitionsCommand, args)).code === 0) moves.push(i)
      }
    })()
    try {
      for (let i = 0; i < 8 || moves.length < 4; i++) {
        const file = join(scratch, `backup-${i}`)
        const saved = await runTool(backupCommand, [file, '--server', server.adminUrl, ...login])
        assert.deepEqual(saved.notices, [])
        const { tree } = await loadBackup(file, undefined)
        const [a, b, plain] = counters.map((path) => valueAt(tree, path))
        assert.ok(a >= b && b >= plain && plain >= a - 1, [a, b, plain].join())
        assert.equal(tree.znodes.count, 58)
      }
    } finally {
      done.abort()
      await Promise.all([counting, moving])
    }
  },
)

test('a partitioned server refuses an online restore, and a merge without an administrator', async () => {
  await using server = await startServer({ admin: true, settings })
  const headers = { authorization: 'digest super:test-password' }
  const restore = await fetch(`${server.adminUrl}/commands/restore`, { method: 'POST', headers })
  assert.equal(restore.status, 409)
  assert.match(await restore.text(), /partitioned server cannot be restored while it runs/)
  for (const args of [[join(scratch, 'denied')], ['--cancel']]) {
    const merge = await runTool(partitionsCommand, ['merge', ...args, '--server', server.adminUrl])
    assert.match(merge.notices.join(), /HTTP 40[13]/)
  }
})

test('an unpartitioned server refuses a merge and keeps accepting writes', async () => {
  await using server = await startServer({ admin: true, settings: administratorSettings })
  const args = ['merge', join(scratch, 'none'), '--server', server.adminUrl, ...login]
  const { code, notices } = await runTool(partitionsCommand, args)
  assert.equal(code, 1)
  assert.equal(notices.length, 1)
  assert.match(notices[0], /not partitioned/)
  await using zk = new ZooKeeper(server.connectString)
  await zk.create('/a', '')
})
