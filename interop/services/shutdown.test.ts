/** The manual's SIGTERM handlers. Their sessions last 30 s, so only a handler can have removed a node when its process has exited. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import type { ChildProgram } from '../../harness/child-program.ts'
import { serversOfEitherKind } from '../../harness/servers-under-test.ts'
import { until } from '../../harness/wait.ts'
import { documented, serviceOf } from './documented-program.ts'

const programs = [
  { page: 'packages/client/README.md', parent: '/leaders/worker', line: /working/ },
  { page: 'docs/recipes/locks.md', parent: '/locks/import', line: /importing/ },
  { page: 'docs/recipes/leader-election.md', parent: '/leaders/scheduler', line: /leading/ },
  { page: 'docs/recipes/shards.md', parent: '/shards/party', line: /working on/ },
  { page: 'docs/recipes/discovery.md', parent: '/services/greeter', line: /registered/ },
]

async function terminate(program: ChildProgram): Promise<void> {
  program.signal('SIGTERM')
  assert.equal((await program.exited).code, 0, program.logTail())
  assert.equal(program.errors, '')
}

for (const underTest of serversOfEitherKind)
  describe(`SIGTERM on ${underTest.name}`, { timeout: 300_000 }, () => {
    for (const { page, parent, line } of programs)
      it(`ends the program of ${page}, which hands over at once`, async () => {
        await using server = await underTest.start({ configuration: ['maxSessionTimeout=60000'] })
        await using zk = new ZooKeeper(server.address)
        const start = serviceOf(documented(page, 'js', 'SIGTERM', server.address))
        await using first = await start()
        await first.awaitOutput(line)
        const [firstNode] = await zk.children(parent)
        await using second = await start()
        await until(async () => (await zk.children(parent)).length === 2)

        await terminate(first)

        assert.equal(await zk.exists(`${parent}/${firstNode}`), null)
        await second.awaitOutput(line)
        await terminate(second)
      })

    it('ends a program that is still waiting for the lock', async () => {
      await using server = await underTest.start()
      await using zk = new ZooKeeper(server.address)
      const start = serviceOf(documented('docs/recipes/locks.md', 'js', 'SIGTERM', server.address))
      await using holder = await start()
      await holder.awaitOutput(/importing/)
      await using waiter = await start()
      await until(async () => (await zk.children('/locks/import')).length === 2)

      await terminate(waiter)

      assert.equal((await zk.children('/locks/import')).length, 1)
    })
  })
