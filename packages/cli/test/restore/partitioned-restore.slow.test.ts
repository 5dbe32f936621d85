/** A restore of a partitioned ensemble, whose new data groups get the numbers of the old ones. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { thisMachine } from '../../../server/src/machine.ts'
import { InProcessEnsemble } from '../../../../harness/in-process-ensemble.ts'
import {
  assertReadable,
  create,
  placed,
  untilGroupsServe,
} from '../../../server/test/partitions/placed-units.ts'
import { run as restore } from '../../src/restore/restore-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
/** Its groups run on the main thread. */
const unthreaded = { ...thisMachine }

test(
  'a member that was not restored stays out of the new groups',
  { timeout: 60_000 },
  async (t) => {
    const voters = ['participant', 'participant', 'participant']
    const settings = 'quorate.partitions=/t/*\nquorate.partitions.groups=1'
    const ensemble = await InProcessEnsemble.create(scratch, voters, settings)
    t.after(() => ensemble.stopAll())
    const startAndCreate = async (ids: readonly number[], unit: string): Promise<void> => {
      for (const id of ids) await ensemble.start(id, unthreaded)
      for (const id of ids) await untilGroupsServe(ensemble.server(id), 1)
      await create(ensemble.server(1), '/t', unit)
      await placed(ensemble.server(1), [unit])
    }
    await startAndCreate([1, 2, 3], '/t/old')
    await create(ensemble.server(3), ...Array.from({ length: 30 }, (_, i) => `/t/old/${i}`))
    await ensemble.stopAll()

    const emptyTree = join(ensemble.directory(3), 'version-2/snapshot.0')
    const configs = [1, 2].map((id) => join(ensemble.directory(id), 'zoo.cfg'))
    const restored = await runTool(restore, [emptyTree, ...configs, '--replace', '--epoch', '1000'])
    assert.equal(restored.code, 0, restored.notices.join('\n'))
    await startAndCreate([1, 2], '/t/new')
    await ensemble.stopAll()

    for (const id of [3, 1]) await ensemble.start(id, unthreaded)
    const failure = await ensemble.server(3).failure
    assert.match(failure.message, /groups\/1 is from before the tree was last partitioned/)
    await ensemble.stop(3)

    rmSync(join(ensemble.directory(3), 'groups'), { recursive: true })
    for (const id of [2, 3]) await ensemble.start(id, unthreaded)
    for (const id of ensemble.ids) await untilGroupsServe(ensemble.server(id), 1)
    await create(ensemble.server(3), '/t/new/a')
    for (const id of ensemble.ids) {
      await assertReadable(ensemble.server(id), '/t/new', '/t/new/a')
      assert.ok(!ensemble.log(id).lines.some(({ code }) => code === 'DIGEST_MISMATCH'))
    }
  },
)
