/** Standard output of the commands that print whole files, which takes a process of its own. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { it } from 'node:test'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { exitOf, runCommand } from '../command-run.ts'
import { fixturePath } from '../tool-run.ts'

const logPath = fixturePath('log.1.from-3.8.0')

it('everything arrives, with times in UTC', async () => {
  const { code, stdout: output } = await runCommand(['log', logPath], { TZ: 'Asia/Tokyo' })
  assert.equal(code, 0)
  assert.match(output, /^ZooKeeper Transactional Log File .*\n2026-11-22T16:48:39\.955Z session /)
  assert.match(output, /EOF reached after 35 txns\.\n$/)
})

it('a reader that has seen enough ends the command, quietly', async () => {
  await using log = await quorateFromSource.start(['log', ...Array<string>(300).fill(logPath)])
  await once(log.child.stdout!, 'data')
  log.child.stdout!.destroy()
  assert.deepEqual(await exitOf(log), { code: 0, errors: '' })
})
