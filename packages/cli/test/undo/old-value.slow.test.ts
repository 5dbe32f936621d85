/** `quorate history --restore` for a value that is older than the history, so that only the server's snapshot and logs have it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { readSubtreePage } from '@quorate/client/changes/undo-calls'
import { ChangeFlag } from '@quorate/protocol/client/change-records'
import { startStandalone } from '../../../server/test/server-fixture.ts'
import { run as history } from '../../src/scripting/history-command.ts'
import { jsonLines, runTool } from '../tool-run.ts'
import { mark } from './undo-scene.ts'
import { openHistory } from '../../../../harness/server-process.ts'

const paths = Array.from({ length: 200 }, (_, index) => `/schemas/${index}`)
const valueOf = (path: string): string => path.padEnd(50_000, '.')

test(
  'history --restore brings back one old node of a bulk delete',
  { timeout: 120_000 },
  async (t) => {
    const earlier = await startStandalone(t, 'quorate.history.maxSizeMb=0')
    {
      await using zk = new ZooKeeper(`127.0.0.1:${earlier.port}`)
      await zk.create('/schemas')
      await Promise.all(paths.map((path) => zk.create(path, valueOf(path))))
    }
    await earlier.server.parts.core.snapshots.take()
    await earlier.server.stop()

    const { dataDir } = earlier
    const { port } = await startStandalone(t, openHistory, { dataDir })
    const address = `127.0.0.1:${port}`
    await using zk = new ZooKeeper(address)
    const sinceMs = Date.parse(await mark())
    const batch = zk.transaction()
    for (const path of paths) batch.delete(path)
    await batch.commit()
    const path = paths.at(-1)!
    const { records } = await readSubtreePage(zk, { path, group: 0, sinceMs, before: null })
    assert.equal(records[0].flags, ChangeFlag.valueMissing, 'the journal lacks the value')

    const flags = ['--server', address, '--timeout', '60s']
    const [, beforeDelete] = jsonLines((await runTool(history, [path, '--json', ...flags])).output)
    const restore = ['--restore', String(beforeDelete['zxid']), '--acl', 'world:anyone:cdrwa']
    const { code, notices } = await runTool(history, [path, ...restore, ...flags])
    assert.equal(code, 0, notices.join())
    assert.ok((await zk.get(path)) === valueOf(path))
  },
)
