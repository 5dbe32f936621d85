/** The formats that 0.9.0 added open whole. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fixtures } from './fixtures.ts'
import { assertNoComplaint } from './servers.ts'

const fixtures = await Fixtures.ofRelease('0.9.0')

/** Its record has forgotten the keys up to 5, and has those from 6 to 56, except for 53. */
const job = '/tenants/orders/job'

function runOnce(key: string): ReturnType<typeof fixtures.run> {
  const options = ['--once', key, '--server', `127.0.0.1:${fixtures.port}`]
  return fixtures.run(['lock', job, ...options, '--', 'echo', 'ran'])
}

test('a partitioned backup of 0.9.0 is restored, and its job runs no firing again', async () => {
  await fixtures.output(['restore', 'backups', 'restored'])
  const server = await fixtures.standalone('restored')
  await server.assertNodes(fixtures.expectedNodes('backups'))

  const outcomes: string[] = []
  for (const key of ['5', '6', '53', '54', '56', '57']) {
    const { status, output } = await runOnce(key)
    outcomes.push(`${key} ${status === 0 ? output.trim() || 'taken' : 'refused'}`)
  }
  assert.deepEqual(outcomes, ['5 refused', '6 taken', '53 ran', '54 taken', '56 taken', '57 ran'])
  assertNoComplaint(await server.kill())
})
