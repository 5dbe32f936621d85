import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { Host } from '../../src/host.ts'
import { Runner } from '../../src/runner.ts'

/** Runs the job in a promise continuation of a host's event. */
async function continueWith(job: () => void): Promise<Runner> {
  const runner = new Runner({ seed: 1 })
  const host = new Host('client1', runner.scheduler)
  await runner.run(() =>
    new Promise<void>((resolve) => host.after(1, 'input', 'wakes', resolve))
      .then(job)
      .catch(() => {}),
  )
  return runner
}

test('each of two concurrent runs traces its own probe, under the host that reached it', async () => {
  const runners = await Promise.all(['a', 'b'].map((name) => continueWith(() => codeProbe(name))))
  assert.deepEqual(
    runners.map(({ log }) => log.tail.slice(1)),
    [['0.001 #1 client1   reaches a'], ['0.001 #1 client1   reaches b']],
  )
  assert.equal(isSimulated(), false)
})

test('a failed assertion fails the run even if its error is caught', async () => {
  const { violation } = await continueWith(() => assertInvariant(false, 'the sky is blue'))
  assert.match(violation?.message ?? '', /the sky is blue/)
})
