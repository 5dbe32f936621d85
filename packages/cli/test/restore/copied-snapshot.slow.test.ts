/** An operator restores a server in ZooKeeper's way, by copying a snapshot into an empty directory. */
import assert from 'node:assert/strict'
import { cpSync, globSync } from 'node:fs'
import { basename } from 'node:path'
import { test } from 'node:test'
import { RawSession } from '../../../../harness/raw-session.ts'
import { startStandalone, temporaryDirectory } from '../../../server/test/server-fixture.ts'
import { run as acceptLoss } from '../../src/accept-loss/accept-loss-command.ts'
import { runTool } from '../tool-run.ts'

for (const storage of ['memory', 'rocksdb'])
  test(`a copied snapshot is served after "quorate accept-loss" (${storage})`, async (t) => {
    const source = await startStandalone(t)
    await (await RawSession.open(source.port)).create('/kept', 'value')
    await source.server.parts.core.snapshots.take()
    await source.server.stop()
    const dataDir = temporaryDirectory()
    for (const path of globSync(`${source.dataDir}/version-2/snapshot.*`))
      cpSync(path, `${dataDir}/version-2/${basename(path)}`)

    const start = () => startStandalone(t, `quorate.storage=${storage}`, { dataDir })
    await assert.rejects(start(), { code: 'RECOVERY_FAILED', message: /quorate accept-loss/ })
    const { code, output, notices } = await runTool(acceptLoss, [`${dataDir}:${dataDir}`])
    assert.equal(code, 0, notices.join())
    assert.match(output, /Lost: any transactions after 0x2/)
    await (await start()).server.stop()
    assert.equal(await (await RawSession.open((await start()).port)).get('/kept'), 'value')
    assert.equal(globSync(`${dataDir}/inherited/snapshot.*`).length, 2)
  })
