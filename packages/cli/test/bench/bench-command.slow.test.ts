import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { runCommand } from '../command-run.ts'
import { startScriptedServer } from './scripted-server.ts'

test('a run that fails ends the command at once, whatever its other connections do', async (t) => {
  let readCount = 0
  const server = await startScriptedServer((xid, type) => {
    const err = type === OpCode.getData ? (errors[readCount++] ?? ErrorCode.Ok) : ErrorCode.Ok
    return { xid, zxid: 1, err }
  })
  t.after(() => server.close())
  const address = `127.0.0.1:${server.address.port}`
  const options = ['--server', address, '--connections', '2', '--keys', '1', '--seconds', '600']
  const { code, stderr } = await runCommand(['bench', 'load', ...options])
  assert.match(stderr, /^quorate bench load: .*SystemError/)
  assert.equal(code, 1)
})

/** The first read checks whether the keys exist. The second belongs to the load, and fails. */
const errors = [ErrorCode.NoNode, ErrorCode.SystemError]
