import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { thisMachine } from '../../../server/src/machine.ts'
import { InProcessEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { untilGroupsServe } from '../../../server/test/partitions/placed-units.ts'
import { run as status } from '../../src/status/status-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()

test('a server that has lost a data group is degraded', { timeout: 60_000 }, async (t) => {
  const settings = 'quorate.partitions=/t/*\nquorate.partitions.groups=1'
  const ensemble = await InProcessEnsemble.create(scratch, ['participant'], settings)
  t.after(() => ensemble.stopAll())
  const check = () => runTool(status, [`127.0.0.1:${ensemble.port(1)}`])
  await ensemble.start(1, { ...thisMachine })
  await untilGroupsServe(ensemble.server(1), 1)
  assert.equal((await check()).code, 0)

  await ensemble.stop(1)
  rmSync(join(ensemble.directory(1), 'groups'), { recursive: true })
  await ensemble.start(1, { ...thisMachine })
  await ensemble.log(1).until('GROUP_DATA_LOST')
  const { code, output } = await check()
  assert.equal(code, 1)
  assert.match(output, /1 data group is unavailable/)
})
