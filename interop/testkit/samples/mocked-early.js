import assert from 'node:assert/strict'
import { test } from 'node:test'

test('a server starts only once the mock has been reset', async ({ mock }) => {
  mock.timers.enable()
  const { startEnsemble, startServer } = await import('@quorate/testkit')
  await assert.rejects(startServer(), /Import the test kit before/)
  await assert.rejects(startEnsemble(3), /Import the test kit before/)
  mock.timers.reset()
  await using server = await startServer({ tls: true })
  await server.client()
})
