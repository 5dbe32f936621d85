/** `quorate shell` as its own process. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { exitOf } from '../command-run.ts'

it('a script of the shell continues when nobody reads its output any more', async () => {
  await using shell = await quorateFromSource.start(['shell', '-server', '127.0.0.1:1'])
  shell.child.stdout!.destroy()
  shell.child.stdin!.end('printwatches\nprintwatches\nget no-path\n')
  assert.deepEqual(await exitOf(shell), { code: 1, errors: 'Path must start with / character\n' })
})
