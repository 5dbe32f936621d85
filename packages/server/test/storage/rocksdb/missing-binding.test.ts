import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bindingName } from '../../../src/storage/rocksdb/binding.ts'
import { runScript } from '../../server-fixture.ts'

test('only RocksDB storage needs the binding, and it says how to install it', () => {
  // A new process, because this one may have loaded the binding already.
  const { stdout, stderr } = runScript(`
    import { registerHooks } from 'node:module'
    registerHooks({
      resolve: (name, context, next) => next(name === '${bindingName}' ? 'not-installed' : name, context),
    })
    const { startStandalone } = await import('${import.meta.resolve('../../server-fixture.ts')}')
    const start = (mode) => startStandalone({ after() {} }, 'quorate.storage=' + mode)
    await start('rocksdb').catch((error) => console.log(error.code, error.exitCode, error.message))
    await (await start('memory')).server.stop()
    console.log('stopped')`)
  assert.equal(stderr, '')
  assert.match(
    stdout,
    /^STORAGE_UNAVAILABLE 2 .*npm install --include=optional @harperfast\/rocksdb-js@\d.*\nstopped\n$/,
  )
})
