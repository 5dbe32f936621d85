/** The recipes' ACLs on real servers, and the manual's repair of a configuration's history. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startQuorate } from '../../harness/quorate-server.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runChecked } from '../../harness/run-program.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { serversOfEitherKind, type ServerUnderTest } from '../../harness/servers-under-test.ts'
import {
  acl,
  assertShared,
  historyOf,
  lockOut,
  logInAll,
  type Scene,
  sharedNodeCases,
  type Users,
} from '../../packages/recipes/test/support/shared-node-cases.ts'

const timeout = 60_000
const properties = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.DigestAuthenticationProvider.superDigest': digestId('admin:secret'),
}
const configuration = ['quorate.partitions=/units/*', 'quorate.partitions.groups=2']
const partitioned: ServerUnderTest = {
  name: 'partitioned Quorate',
  start: (options) => startQuorate({ ...options, configuration }),
}

for (const underTest of [...serversOfEitherKind, partitioned])
  describe(`a node with several users on ${underTest.name}`, () => {
    let server: ServerProcess
    let users: Users
    let count = 0
    const scene = (): Scene => ({
      ...users,
      path: `/units/n${++count}`,
      copiesAcls: server.kind !== 'apache',
    })

    before(async () => {
      server = await underTest.start({ properties })
      users = await logInAll(() => new ZooKeeper(server.address))
      await users.owner.create('/units')
    })
    after(async () => {
      await Promise.all(Object.values(users).map((zk) => zk.close()))
      await server.dispose()
    })

    for (const [name, run] of Object.entries(sharedNodeCases))
      test(name, { timeout }, () => run(scene()))

    for (const user of ['first', 'admin'])
      test(`the manual's command repairs a history when ${user} runs it`, { timeout }, async () => {
        const locked = scene()
        await lockOut(locked)
        const page = readFileSync(join(repositoryRoot, 'docs/reference/recipes.md'), 'utf8')
        const letters = ['cdrwa', 'cdrw', 'cdrw', 'r']
        const command = /^quorate (shell .*)$/m
          .exec(page)![1]!
          .replace('USER', user)
          .replace('PATH', locked.path)
          .replace('ACL', acl.map(({ id }, i) => `digest:${id.id}:${letters[i]}`).join(','))
        const main = join(repositoryRoot, 'packages/cli/src/main.ts')
        const variables = [`QUORATE_SERVERS=${server.address}`, 'QUORATE_DIGEST_PASSWORD=secret']
        await runChecked([
          'env',
          ...variables,
          process.execPath,
          '--conditions=source',
          main,
          ...command.split(' '),
        ])
        await assertShared(locked)
        assert.deepEqual(await historyOf(users.owner, locked.path), ['zero'])
        await users.owner.delete(locked.path, { recursive: true })
      })
  })
