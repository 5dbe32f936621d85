/** `quorate shell` as its own process. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { launchCommand } from '../command-run.ts'

it('a script of the shell goes on when nobody reads its output any more', async () => {
  const { child, exited } = launchCommand(['shell', '-server', '127.0.0.1:1'])
  child.stdout.destroy()
  child.stdin.end('printwatches\nprintwatches\nget no-path\n')
  assert.deepEqual(await exited, { code: 1, errors: 'Path must start with / character\n' })
})
