/** `quorate status` and `debug` on an ensemble with an Apache member and the default whitelist. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Ensemble } from '../../harness/ensemble.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

it('discovers a mixed ensemble through its Apache member', { timeout: 180_000 }, async (t) => {
  await using ensemble = await Ensemble.start({
    voters: ['apache', 'quorate', 'quorate'],
    configuration: ['4lw.commands.whitelist=srvr'],
  })
  const args = ['status', ensemble.members[0]!.address, '--timeout', '20000']
  const healthy = await quorate.run(args)
  assert.equal(healthy.status, 0, healthy.output + healthy.errors)
  assert.match(healthy.output, /^1 +\S+ +follower +zab +3\.\d+\.\d+\S* +0x\w+ +\d+ +ok$/m)
  assert.match(healthy.output, /^Healthy: 3 of 3/m)
  assert.match(healthy.output, /^Undo: reaches back/m)
  assert.doesNotMatch((await quorate.run([...args, '--no-discover'])).output, /Undo/)
  t.diagnostic(healthy.output)

  const archive = `${scratchDirectory('debug')}/debug.tar.gz`
  const debug = await quorate.run(['debug', ...args.slice(1), '--output', archive])
  assert.match(debug.output, /settings.json.*The server is Apache ZooKeeper[^]*^Wrote /m)

  await ensemble.members.find(({ id }) => id === 2)!.kill()
  assert.notEqual((await quorate.run(args)).status, 0)
})
