import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ConfigReader } from '../../src/reload/config-reader.ts'

it('gives up on a slow read, and starts no other thread meanwhile', async (context) => {
  const started = context.mock.fn()
  process.on('worker', started)
  context.after(() => process.off('worker', started))
  const reader = new ConfigReader({ configFile: undefined }, 1)
  await assert.rejects(reader.read(), /could not be read within/)
  await assert.rejects(reader.read(), { code: 'CONFIG_UNREADABLE' })
  assert.equal(started.mock.callCount(), 1)
})

it('does not mistake a device or a pipe for an empty file', async () => {
  await assert.rejects(new ConfigReader({ configFile: '/dev/null' }).read(), /not a regular file/)
})
