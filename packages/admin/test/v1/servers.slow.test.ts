import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { type ServerEntry, serversSchema } from '../../src/v1/contract/servers.ts'
import { administrator, administratorSettings, send } from '../admin-fixture.ts'

const partitions = { 'quorate.partitions': '/app/*', 'quorate.partitions.groups': 2 }

/** A server measures its memory shortly after its start. */
function isMeasured({ profile }: ServerEntry): boolean {
  return profile !== null && profile.memory.usedBytes > 0
}

for (const [options, settings] of [
  [{ consensus: 'zab', storage: 'memory' }, {}],
  [{ consensus: 'raft', storage: 'rocksdb', tls: true }, {}],
  [{ consensus: 'paxos', storage: 'memory' }, partitions],
] as const)
  test(`each member reports its profile, with ${JSON.stringify({ ...options, ...settings })}`, async () => {
    await using ensemble = await startEnsemble(3, {
      ...options,
      admin: true,
      settings: { ...administratorSettings, ...settings },
    })
    const [asked, other, third] = ensemble.members
    const ask = async () =>
      serversSchema.parse(
        (await send(`${asked.adminUrl}/v1/servers`, { headers: administrator })).json,
      )
    let answer = await ask()
    await until(async () => (answer = await ask()).servers.every(isMeasured))
    assert.deepEqual(answer.differences, [])
    for (const { profile } of answer.servers) {
      assert.equal(profile!.certificates.length > 0, 'tls' in options)
    }

    // The page matters most when the quorum is lost.
    await Promise.all([other.kill(), third.kill()])
    await until(async () => {
      const { servers } = await ask()
      return servers.map(({ profile }) => profile !== null).join() === 'true,false,false'
    })
  })
