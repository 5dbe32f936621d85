/** Release 0.9.0 and this build share a job, as during a deploy and after a rollback. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { oncePerFiring } from '@quorate/recipes'
import { quorateAt } from '../../harness/earlier-release.ts'
import { quorate, type QuorateProgram, startQuorate } from '../../harness/quorate-server.ts'
import { commitsByVersion } from '../releases/release-table.ts'

it('release 0.9.0 shares the firings of a job', { timeout: 300_000 }, async () => {
  const earlier = await quorateAt(commitsByVersion['0.9.0'])
  await using server = await startQuorate()
  await using zk = new ZooKeeper(server.address)
  const runs = async (program: QuorateProgram, ...options: string[]): Promise<boolean> => {
    const args = ['lock', '/job', '--server', server.address, ...options, '--', 'echo', 'ran']
    const { status, output, errors } = await program.run(args, { timeoutMs: 60_000 })
    assert.equal(status, 0, errors)
    return output.includes('ran')
  }

  assert.equal(await runs(quorate, '--once', '2027-01-07'), true)
  assert.equal(await runs(earlier, '--once', '2027-01-07'), false)
  const [claimed] = await oncePerFiring(zk, '/job').recent()
  assert.equal(await runs(earlier, '--once', '2027-01-08'), true)
  assert.deepEqual((await oncePerFiring(zk, '/job').recent())[1], claimed)
  assert.equal(await runs(quorate, '--once', '2027-01-08'), false)
  assert.equal(await runs(quorate, '--every', '1d'), false)

  // A day passes.
  const record = JSON.parse(await zk.get('/job/firings'))
  record.firings.at(-1).startedAtMs = Date.now() - 86_400_000
  await zk.set('/job/firings', JSON.stringify(record))
  assert.equal(await runs(quorate, '--every', '1d'), true)
  assert.equal(await runs(earlier, '--once', '2027-01-09'), false)
  assert.equal(await runs(earlier, '--once', '2027-01-10'), true)
})
