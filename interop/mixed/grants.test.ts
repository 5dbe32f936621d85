/** Apache ZooKeeper and Quorate 0.5.0 cannot enforce grants, so they are members only while the mode is not `enforce`. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { PartitionOperator } from '../../bench/partitions/partition-operator.ts'
import { adminRequest, adminSettings } from '../../harness/admin-api.ts'
import { apache } from '../../harness/apache-server.ts'
import { consensusLine } from '../../harness/consensus.ts'
import { quorateAt } from '../../harness/earlier-release.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { JoinedCluster } from '../../harness/joined-cluster.ts'
import { existsAt, tryCreate } from '../../harness/node-calls.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'

const timeout = 300_000
const released = await quorateAt('fc11eed2')
const partitions = ['quorate.partitions=/tenants/*', 'quorate.partitions.groups=1']

const setMode = (server: ServerProcess, mode: string): Promise<void> =>
  adminRequest(server, '/v1/access/mode', { mode }, 'PUT')

function write(server: ServerProcess, path: string, data = ''): Promise<void> {
  const wait = { what: path, explain: () => server.logTail() }
  return until(
    async () => (await tryCreate(server, path, data)) || existsAt(server, path).catch(() => false),
    wait,
  )
}

async function moveToDataGroup({ address }: ServerProcess): Promise<void> {
  await using operator = new PartitionOperator(address)
  await operator.untilSettled()
  await operator.place('/tenants/a', 1)
}

/** Whether a transaction log of the server, or only one of a data group, has the text. */
function hasLogged({ dataDirectory }: ServerProcess, text: string, folder = ''): boolean {
  return readdirSync(join(dataDirectory, folder), { recursive: true, withFileTypes: true })
    .filter(({ name }) => /^log\.[\da-f]+$/.test(name))
    .some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(text))
}

for (const [kind, consensus, lines] of [
  [apache, 'zab', []],
  [released, 'zab', [...partitions, 'quorate.storage=rocksdb']],
  [released, 'raft', partitions],
  [released, 'paxos', []],
] as const)
  test(
    `${consensus}: ${kind.name} is a member only while grants are not enforced`,
    { timeout },
    async () => {
      const configuration = [consensusLine(consensus), 'preAllocSize=64', ...lines]
      await using ensemble = await Ensemble.create({
        voters: ['quorate', 'quorate', kind],
        configuration,
      })
      const first = ensemble.member(1)
      const second = ensemble.member(2)
      const third = ensemble.member(3)
      for (const [key, value] of Object.entries(adminSettings)) first.configure(key, value)
      await ensemble.startInOrder([2, 3])
      await adminRequest(
        first,
        '/v1/access/grants',
        { subject: 'everyone', path: '/', allow: 'write' },
        'PUT',
      )
      await setMode(first, 'report')
      for (const path of ['/tenants', '/tenants/a']) await write(third, path)
      await assert.rejects(setMode(first, 'enforce'), /409 .*Server 3 .*runs Apache ZooKeeper/)

      await third.stop()
      third.become('quorate')
      await third.restart()
      await write(first, '/tenants/a/upgraded')
      // A new unit starts in the root group, and the balancer may not have moved it yet.
      if (lines.length > 0) await moveToDataGroup(first)
      await setMode(first, 'enforce')
      await write(third, '/tenants/a/enforced')
      await ensemble.awaitEqualZxids()

      await Promise.all([second.kill(), third.kill()])
      third.become(kind)
      await third.start()
      await first.program.awaitOutput(/PEER_CANNOT_ENFORCE.*server 3/)
      await second.restart()
      for (const server of [first, second])
        await write(server, `/tenants/a/${server.id}`, 'confidential')
      assert.ok(hasLogged(first, 'confidential', lines.length > 0 ? 'groups' : ''))
      assert.equal(await third.state(), undefined)
      assert.equal(hasLogged(third, 'confidential'), false)

      await setMode(first, 'off')
      await write(third, '/tenants/a/back')
      assert.ok(await existsAt(third, '/tenants/a/2'))
    },
  )

test('an earlier release cannot join while grants are enforced', { timeout }, async () => {
  await using cluster = new JoinedCluster({
    configuration: Object.entries(adminSettings).map((it) => it.join('=')),
  })
  const first = await cluster.add()
  await first.awaitServing()
  await setMode(first, 'enforce')
  await (await cluster.add()).awaitServing()
  const old = await cluster.prepare(released)
  await old.start()
  await until(() => !old.isRunning)
  assert.match(old.log(), /The ensemble enforces grants/)
  await setMode(first, 'off')
  await old.restart()
})
