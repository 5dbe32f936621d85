import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { test } from 'node:test'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { LineLog } from '../../../harness/line-log.ts'
import { create, placed } from '../../server/test/partitions/placed-units.ts'
import { standaloneConfig, temporaryDirectory } from '../../server/test/server-fixture.ts'
import type { AdminContext } from '../src/admin-context.ts'
import { writePartitionedSnapshot } from '../src/snapshots/partitioned-snapshot.ts'

test('a backup starts again, at most twice, if a group loses its image', async (t) => {
  const lines = 'forceSync=no\nquorate.partitions=/t/*\nquorate.partitions.groups=1'
  const config = standaloneConfig(
    temporaryDirectory(),
    `${lines}\nquorate.backup.dir=${temporaryDirectory()}`,
  )
  const log = new LineLog()
  const server = await startServer({ config, log })
  t.after(() => server.stop())
  await log.until('BACKUP_SAVED')
  await create(server, '/t', '/t/a')
  await placed(server, ['/t/a'])
  const parts = server.parts!
  const { groups } = parts.core.partitions!.node
  const call = groups.call.bind(groups)
  let lossesLeft = 0
  // The end of a term closes the image in the same way.
  groups.call = (group, name, args, done) => {
    if (group === 1 && name === 'readImage' && lossesLeft-- > 0)
      call(group, 'closeImage', { id: (args as { id: string }).id }, () =>
        call(group, name, args, done),
      )
    else call(group, name, args, done)
  }
  const context = { config, closing: t.signal, requireParts: () => parts } as AdminContext

  lossesLeft = 3
  await assert.rejects(writePartitionedSnapshot(context), /Cannot write the snapshot: group 1/)
  lossesLeft = 2
  const { path } = await writePartitionedSnapshot(context)
  assert.deepEqual(
    readdirSync(dirname(path)).filter((name) => name.includes('backup-')),
    [basename(path)],
  )
  lossesLeft = 2
  await parts.views.backups.schedule!.takeNow()
  assert.ok(lossesLeft < 0)
})
