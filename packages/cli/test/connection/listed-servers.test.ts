import assert from 'node:assert/strict'
import { it } from 'node:test'
import { quorate } from '../../src/commands.ts'
import { runTool } from '../tool-run.ts'

for (const line of ['status', 'bench load', 'leave --secret-file secret', 'drain'])
  it(`refuses a dns-srv:// string in "quorate ${line}" and says why`, async () => {
    const run = await runTool(quorate, [...line.split(' '), '--server', 'dns-srv://zk.test'])
    assert.equal(run.code, 2)
    assert.match(
      String(run.notices),
      /contacts individual servers, so it cannot use dns-srv:\/\/zk.test/,
    )
  })
