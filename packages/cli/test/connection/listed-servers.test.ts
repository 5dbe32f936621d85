import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Syntax } from '../../src/arguments/syntax.ts'
import { quorate } from '../../src/commands.ts'
import { parse, runTool } from '../tool-run.ts'

for (const line of ['status', 'bench load', 'leave --secret-file secret', 'drain'])
  it(`refuses a dns-srv:// string in "quorate ${line}" and says why`, async () => {
    const run = await runTool(quorate, [...line.split(' '), '--server', 'dns-srv://zk.test'])
    assert.equal(run.code, 2)
    assert.match(
      String(run.notices),
      /contacts individual servers, so it cannot use dns-srv:\/\/zk.test/,
    )
  })

for (const name of ['status', 'drain'])
  it(`warns of a chroot after every host in "quorate ${name}"`, async (context) => {
    assert.ok('commands' in quorate.syntax)
    const { run } = await quorate.syntax.commands[name].load()
    const { mock } = context.mock.method(process, 'emitWarning', () => {})
    parse(run.syntax as Syntax<unknown>, ['--server', 'a:1/app,b:1/app'])
    assert.match(String(mock.calls[0].arguments[0]), /chroot once/)
  })
