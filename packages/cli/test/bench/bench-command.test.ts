import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { ErrorCode, OpCode } from '@quorate/protocol'
import { startScriptedServer } from './scripted-server.ts'

const program = new URL('../../src/main.ts', import.meta.url).pathname

test('a run that fails ends the command at once, whatever its other connections do', async (t) => {
  let readCount = 0
  const server = await startScriptedServer((xid, type) => {
    const err = type === OpCode.getData ? (errors[readCount++] ?? ErrorCode.Ok) : ErrorCode.Ok
    return { xid, zxid: 1, err }
  })
  t.after(() => server.close())
  const address = `127.0.0.1:${server.address.port}`
  const options = ['--server', address, '--connections', '2', '--keys', '1', '--seconds', '600']
  const args = ['--conditions=source', program, 'bench', 'load', ...options]
  const command = spawn(process.execPath, args, { timeout: 20_000 })
  let notices = ''
  command.stderr.setEncoding('utf8').on('data', (text: string) => void (notices += text))
  const [exitCode] = (await once(command, 'close')) as [number | null]
  assert.match(notices, /^quorate bench load: .*SystemError/)
  assert.equal(exitCode, 1)
})

/** The first read looks for the keys; the second is of the load, and fails. */
const errors = [ErrorCode.NoNode, ErrorCode.SystemError]
