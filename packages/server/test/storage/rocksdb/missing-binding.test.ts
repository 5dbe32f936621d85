import assert from 'node:assert/strict'
import { registerHooks } from 'node:module'
import { test } from 'node:test'
import { bindingName } from '../../../src/storage/rocksdb/binding.ts'
import { startStandalone } from '../../server-fixture.ts'

test('only RocksDB storage needs the binding, and it says how to install it', async (t) => {
  const hooks = registerHooks({
    resolve: (name, context, next) => next(name === bindingName ? 'not-installed' : name, context),
  })
  t.after(() => hooks.deregister())
  await assert.rejects(startStandalone(t, 'quorate.storage=rocksdb'), {
    code: 'STORAGE_UNAVAILABLE',
    exitCode: 2,
    message: /npm install --include=optional @harperfast\/rocksdb-js@\d/,
  })
  await startStandalone(t, 'quorate.storage=memory')
})
