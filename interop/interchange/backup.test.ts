/** Apache ZooKeeper starts from a directory that `quorate restore` has built, and works with `quorate export` and `import`. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startApache } from '../../harness/apache-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { run as exportCommand } from '../../packages/cli/src/export/export-command.ts'
import { run as importCommand } from '../../packages/cli/src/import/import-command.ts'
import { run as restoreCommand } from '../../packages/cli/src/restore/restore-command.ts'
import { fixture, fixturePath, runTool } from '../../packages/cli/test/tool-run.ts'

test(
  'Apache ZooKeeper serves a restored snapshot, and imports and exports a subtree',
  { timeout: 90_000 },
  async () => {
    const folder = scratchDirectory('backup')
    const config = join(folder, 'zoo.cfg')
    const dataDirectory = join(folder, 'data')
    writeFileSync(config, `dataDir=${dataDirectory}\nclientPort=0\nextendedTypesEnabled=true\n`)
    const restored = await runTool(restoreCommand, [fixturePath('snapshot.a.from-3.9.6'), config])
    assert.match(restored.output, /11 nodes\.\nEnds 1 session and deletes 1 ephemeral node/)
    await using server = await startApache({
      dataDirectory,
      properties: { 'zookeeper.extendedTypesEnabled': 'true' },
    })

    const address = ['--server', server.address]
    const whole = await runTool(exportCommand, ['/', ...address])
    assert.ok(
      (JSON.parse(whole.output) as { nodes: unknown[] }).nodes.length > 1,
      whole.notices.join(),
    )
    assert.doesNotMatch(whole.notices.join(), /ephemeral/)
    const imported = await runTool(importCommand, [
      fixturePath('export-v2.json'),
      '--to',
      '/copy',
      ...address,
    ])
    assert.deepEqual(imported.notices, [])
    const { output, notices } = await runTool(exportCommand, ['/copy', ...address])
    const sample = fixture('export-v2.json')
      .toString()
      .replaceAll('"/app', '"/copy')
      .replace('"version":2', '"version":3')
    assert.equal(output, sample.replaceAll(/"type":"\w+",("ttl":\d+,)?/g, ''))
    assert.match(notices.join(), /does not report node types/)
  },
)
