/** The offline tools that would change only the root group of a partitioned directory. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { rethrow, writePartitionMarker } from '@quorate/log'
import { run as convert } from '../src/convert/convert-command.ts'
import { run as recover } from '../src/recover/recover-command.ts'
import { toolDisk } from '../src/offline/tool-disk.ts'
import { freePorts } from '../../../harness/ports.ts'
import { scratchFolder } from './scratch-folder.ts'
import { runTool } from './tool-run.ts'

it('convert and recover refuse a partitioned directory', async () => {
  const root = scratchFolder()
  const [dataDir, zooCfg] = [join(root, 'data'), join(root, 'zoo.cfg')]
  const [clientPort, ...ports] = await freePorts(5)
  const servers = [1, 2].map((id) => `server.${id}=127.0.0.1:${ports[id - 1]}:${ports[id + 1]}\n`)
  mkdirSync(dataDir)
  writeFileSync(join(dataDir, 'myid'), '1')
  writeFileSync(
    zooCfg,
    `dataDir=${dataDir}\nclientPort=${clientPort}\ninitLimit=5\nsyncLimit=2\n${servers.join('')}`,
  )
  writePartitionMarker(toolDisk, { dataDir, dataLogDir: dataDir }, { patterns: ['/t/*'] }, rethrow)
  const runs = [
    await runTool(convert, ['--storage', 'memory', '--yes', zooCfg]),
    await runTool(convert, ['--to', 'raft', '--yes', '--without', '2', zooCfg]),
    await runTool(recover, ['--plan', zooCfg]),
  ]
  for (const { code, notices } of runs) {
    assert.notEqual(code, 0)
    assert.match(notices.join('\n'), /is partitioned/)
  }
})
