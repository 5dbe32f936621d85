import assert from 'node:assert/strict'
import { join } from 'node:path'
import { it } from 'node:test'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { createEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { run as restore } from '../../src/restore/restore-command.ts'
import { fixturePath, runTool } from '../tool-run.ts'

it(
  'issues secret passwords after a restore for servers with server lines',
  { timeout: 60_000 },
  async (t) => {
    const ensemble = await createEnsemble(t)
    for (const id of ensemble.ids) ensemble.configure(id, {})
    const files = ensemble.ids.map((id) => join(ensemble.directory(id), 'zoo.cfg'))
    const { code } = await runTool(restore, [fixturePath('partitioned-v1/backup'), ...files])
    assert.equal(code, 0)
    await ensemble.startAll()
    await using session = await ensemble.client(await ensemble.leader())
    assert.notDeepEqual(new Uint8Array(session.password), sessionPassword(session.sessionId))
  },
)
