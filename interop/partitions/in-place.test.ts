/** An ensemble with data is partitioned, and afterwards refuses servers that are not. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { installForeignPrograms } from '../../harness/install.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { eventually } from '../../harness/wait.ts'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { writeSampleTree } from '../interchange/sample-tree.ts'
import { dumpTree, type NodeDump } from '../interchange/tree-dump.ts'
import { partitionSettings } from './partitioned-ensemble.ts'

const timeout = 240_000
const timeoutMs = 60_000
const superUser = 'super:secret'
const sampleRoots = ['/tenants/a', '/tenants/b', '/tenants/c', '/outside']

let ensemble: Ensemble
let owner: RawSession
let unpartitionedDump: readonly NodeDump[]
let unpartitionedConfiguration = ''

before(
  async () => {
    installForeignPrograms()
    const properties = {
      'zookeeper.extendedTypesEnabled': 'true',
      'zookeeper.DigestAuthenticationProvider.superDigest': digestId(superUser),
      'znode.container.checkIntervalMs': '86400000',
    }
    ensemble = await Ensemble.start({ ...threeServers, properties }, [1, 2, 3])
    const first = ensemble.member(1)
    {
      await using operator = new PartitionOperator(first.address)
      await operator.zk.create('/tenants')
    }
    owner = await RawSession.open(first.port, { timeOut: timeout })
    for (const root of sampleRoots) await writeSampleTree(owner, root)
    owner.abandon()
    unpartitionedDump = await dump(first.port)
    unpartitionedConfiguration = readFileSync(first.configurationFile, 'utf8')

    await Promise.all(ensemble.members.map((member) => member.stop()))
    for (const member of ensemble.members)
      for (const [key, value] of partitionSettings) member.configure(key, value)
    await ensemble.startInOrder([1, 2, 3])
    await using operator = new PartitionOperator(ensemble.connectString)
    await operator.untilSettled(
      ({ groups }) => groups.slice(1).reduce((sum, { unitCount }) => sum + unitCount, 0) === 3,
    )
  },
  { timeout },
)

after(() => ensemble.dispose())

test('partitioning in place keeps every znode with its Stat and ACL', { timeout }, async () => {
  for (const { port } of ensemble.members) assert.deepEqual(await dump(port), unpartitionedDump)
})

test('a session from before keeps its ephemeral nodes until it closes', { timeout }, async () => {
  const { port } = ensemble.member(2)
  const { sessionId, password } = owner
  const isOwned = ({ stat }: NodeDump): boolean => stat.ephemeralOwner === sessionId
  assert.equal(unpartitionedDump.filter(isOwned).length, 2 * sampleRoots.length)
  await (await RawSession.open(port, { sessionId, password })).close()
  assert.deepEqual(
    (await dump(port)).map(({ path }) => path),
    unpartitionedDump.filter((node) => !isOwned(node)).map(({ path }) => path),
  )
})

for (const kind of ['quorate', 'apache'] as const)
  test(`an unpartitioned ${kind} server cannot join`, { timeout }, async () => {
    const stranger = ensemble.member(1)
    await stranger.kill()
    stranger.become(kind)
    for (const name of readdirSync(stranger.dataDirectory).filter((each) => each !== 'myid'))
      rmSync(join(stranger.dataDirectory, name), { recursive: true })
    writeFileSync(stranger.configurationFile, unpartitionedConfiguration)
    const leader = await ensemble.awaitLeader()
    const refusalCount = (): number => leader.log().split('PARTITION_PEER_MISMATCH').length
    const refusalsBefore = refusalCount()

    await stranger.start()
    const wait = { what: 'the refusal', timeoutMs, explain: () => stranger.log() }
    await eventually(wait, () => refusalCount() > refusalsBefore || undefined)
    assert.equal(await stranger.state(), undefined)
    await using operator = new PartitionOperator(leader.address)
    // The balancer may be moving a data group's leader, so the write goes to the root group.
    await operator.zk.set('/tenants', kind)
    assert.ok(await operator.zk.exists('/tenants/a'))
  })

/** Partitioning adds its control table to `/zookeeper`. */
async function dump(port: number): Promise<readonly NodeDump[]> {
  const nodes = await dumpTree(port, superUser)
  return nodes.filter(({ path }) => !path.startsWith('/zookeeper'))
}
