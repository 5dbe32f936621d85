/** `quorate shell` as its own process. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { it } from 'node:test'

const main = new URL('../../src/main.ts', import.meta.url).pathname

it('a script of the shell goes on when nobody reads its output any more', async () => {
  const words = ['--conditions=source', main, 'shell', '-server', '127.0.0.1:1']
  const child = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'pipe'] })
  const exited = once(child, 'close')
  let errors = ''
  child.stderr.on('data', (chunk) => (errors += String(chunk)))
  child.stdout.destroy()
  child.stdin.end('printwatches\nprintwatches\nget no-path\n')
  assert.deepEqual(await exited, [1, null])
  assert.equal(errors, 'Path must start with / character\n')
})
