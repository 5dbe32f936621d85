import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encodeRequest, RawSession } from '../../src/bench/raw-session.ts'
import { startScriptedServer } from './scripted-server.ts'

test('a session whose connection was lost is closed at once', async (t) => {
  const server = await startScriptedServer(() => undefined)
  t.after(() => server.close())
  const session = await RawSession.open(server.address)
  await assert.rejects(session.call(encodeRequest(OpCode.ping)), /closed the connection/)
  await session.close()
})
