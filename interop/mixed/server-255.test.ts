/** Quorate runs as server 255 with extended types, a combination that Apache ZooKeeper refuses, among Apache servers. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Ensemble } from '../../harness/ensemble.ts'
import {
  create,
  ephemeral,
  existsAt,
  openLongSession,
  shortSessionMs,
} from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { until } from '../../harness/wait.ts'

const timeout = 180_000

for (const [leaderKind, electors] of [
  ['apache', [1, 2]],
  ['quorate', [2, 3]],
] as const)
  test(
    `ephemerals of server 255 end with their session; ${leaderKind} leads`,
    { timeout },
    async () => {
      await using ensemble = await Ensemble.create({
        voters: ['apache', 'apache', 'quorate'],
        properties: { 'zookeeper.extendedTypesEnabled': 'true' },
      })
      const server255 = ensemble.member(3)
      writeFileSync(join(server255.dataDirectory, 'myid'), '255\n')
      for (const { configurationFile } of ensemble.members) {
        const text = readFileSync(configurationFile, 'utf8')
        writeFileSync(configurationFile, text.replace('server.3=', 'server.255='))
      }
      await ensemble.startInOrder(electors)
      assert.equal((await ensemble.awaitLeader()).kind, leaderKind)

      const closed = await openLongSession(server255)
      await create(closed, '/closed', ephemeral)
      for (const member of ensemble.members)
        assert.ok(await existsAt(member, '/closed'), member.name)
      await closed.close()
      for (const member of ensemble.members)
        assert.ok(!(await existsAt(member, '/closed')), member.name)

      const expired = await RawSession.open(server255.port, { timeOut: shortSessionMs })
      await create(expired, '/expired', ephemeral)
      expired.abandon()
      for (const member of ensemble.members) {
        await until(async () => !(await existsAt(member, '/expired')))
        assert.doesNotMatch(
          member.log(),
          /IllegalArgumentException|DIGEST_MISMATCH|digest mismatch/i,
        )
      }
    },
  )
