/** Standard output of the commands that print whole files, which takes a process of its own. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { it } from 'node:test'
import { launchCommand, runCommand } from '../command-run.ts'
import { fixture, fixturePath } from '../tool-run.ts'

const logPath = fixturePath('log.1.from-3.8.0')

it('everything arrives, in the time zone of the place', async () => {
  const { code, stdout: output } = await runCommand(['log', logPath], { TZ: 'UTC' })
  assert.equal(code, 0)
  const [header, first] = fixture('log.1.from-3.8.0.txt').toString().split('\n')
  assert.deepEqual(output.split('\n').slice(0, 2), [header, first])
  assert.match(output, /EOF reached after 35 txns\.\n$/)
})

it('a reader that has seen enough ends the command, quietly', async () => {
  const { child, exited } = launchCommand(['log', ...Array<string>(300).fill(logPath)])
  await once(child.stdout, 'data')
  child.stdout.destroy()
  assert.deepEqual(await exited, { code: 0, errors: '' })
})
