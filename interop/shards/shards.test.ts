/** The idle times depend on the machine, so they are reported. The recipe's own tests check on a virtual clock that no handover waits. */
import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { packagesAt } from '../../harness/earlier-release.ts'
import { serversOfEitherKind } from '../../harness/servers-under-test.ts'
import { commitsByVersion, previousVersion } from '../releases/release-table.ts'
import { type Form, itemCount, nowMs, replicaCount, replicaScript, ShardRun } from './shard-run.ts'

async function startAll(run: ShardRun, form: Form, script?: string): Promise<void> {
  for (let count = 0; count < replicaCount; count++) await run.start(form, script)
  await run.awaitBalance()
}

async function deploy(run: ShardRun, form: Form): Promise<void> {
  for (let count = 0; count < replicaCount; count++) {
    await run.terminateOldest()
    await run.start(form)
    await run.awaitBalance()
  }
}

for (const underTest of serversOfEitherKind)
  describe(`shards on ${underTest.name}`, { timeout: 600_000 }, () => {
    for (const form of ['tasks', 'shares'] as const)
      it(`continue as ${form} through a rolling deploy and a crash`, async (t) => {
        await using server = await underTest.start()
        await using run = new ShardRun(server.address)
        await startAll(run, form)

        const deployedAtMs = nowMs()
        await deploy(run, form)
        t.diagnostic(`The longest idle time was ${run.longestIdleMsSince(deployedAtMs)} ms.`)
        const crashedAtMs = nowMs()
        await run.killOldest()
        await run.awaitBalance()

        run.assertOneOwnerPerItem()
        if (form === 'shares') return
        const abortsSince = (atMs: number) =>
          run.eventsSince(atMs).filter(({ type }) => type === 'aborted').length
        // In each step, the old replica's items move, and then at most as many for the new one.
        assert.ok(abortsSince(deployedAtMs) <= 2 * itemCount)
        assert.equal(abortsSince(crashedAtMs), 0)
      })

    it(`have one owner during a deploy from ${previousVersion}`, async () => {
      const earlier = join(await packagesAt(commitsByVersion[previousVersion]), 'replica.mts')
      copyFileSync(replicaScript, earlier)
      await using server = await underTest.start()
      await using run = new ShardRun(server.address)
      await startAll(run, 'shares', earlier)

      await deploy(run, 'tasks')

      run.assertOneOwnerPerItem()
    })
  })
