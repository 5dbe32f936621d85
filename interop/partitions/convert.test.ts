/** A partitioned ensemble of real processes changes its engine and its storage mode. Each group is on three of its four servers. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { test } from 'node:test'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { fourLetterWord, serverMetrics } from '../../harness/four-letter-words.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { eventually } from '../../harness/wait.ts'

const units = ['/t/a', '/t/b']

test('keeps all writes and sessions, and zxids keep rising', { timeout: 240_000 }, async () => {
  await using ensemble = await Ensemble.start({
    voters: ['quorate', 'quorate', 'quorate', 'quorate'],
    configuration: [
      'quorate.partitions=/t/*',
      'quorate.partitions.groups=2',
      'maxSessionTimeout=240000',
    ],
  })
  const { members } = ensemble
  const written: string[] = []
  const zxidByUnit = new Map<string, number>()
  const convert = async (...options: readonly string[]): Promise<void> => {
    const files = members.map(({ configurationFile }) => configurationFile)
    const { status, errors } = await quorate.run(['convert', ...options, '--yes', ...files])
    assert.equal(status, 0, errors)
  }
  /** Checks the earlier writes through every server, and adds some that one server misses. Then it kills all servers. */
  const writeAndKill = async (round: number): Promise<void> => {
    for (const { address } of members) {
      await using operator = new PartitionOperator(address)
      await operator.untilSettled(({ groups }) => groups[0]!.unitCount === 0)
      for (const path of written) assert.equal(await operator.zk.get(path), path)
    }
    await members[round % 3]!.kill()
    await using operator = new PartitionOperator(members.at(-1)!.address)
    for (const unit of units) {
      const path = `${unit}/${round}`
      // A write that a leader change interrupts may have taken effect.
      const { czxid } = await eventually({ what: path, timeoutMs: 60_000 }, async () => {
        await operator.zk.create(path, path).catch(() => {})
        return (await operator.zk.exists(path).catch(() => null)) ?? undefined
      })
      assert.ok(czxid > (zxidByUnit.get(unit) ?? 0))
      zxidByUnit.set(unit, czxid)
      written.push(path)
    }
    await operator.zk.close()
    await Promise.all(ensemble.running.map((member) => member.kill()))
  }
  const start = async (engine: string): Promise<void> => {
    await Promise.all(members.map((member) => member.start()))
    await ensemble.awaitServing()
    assert.equal((await serverMetrics(members[0]!.port)).get('quorate_consensus'), engine)
  }
  const stores = (): number =>
    members.flatMap(({ dataDirectory }) =>
      [1, 2].filter((group) => existsSync(`${dataDirectory}/groups/${group}/store/tree.1`)),
    ).length

  const owner = await RawSession.open(members[3]!.port, { timeOut: 240_000 })
  for (const path of ['/t', ...units]) assert.equal((await owner.create(path)).err, 0)
  assert.equal((await owner.create('/t/a/lock', '', 1)).err, 0)
  owner.abandon()
  await writeAndKill(0)

  await convert('--to', 'raft')
  await convert('--storage', 'rocksdb')
  assert.equal(stores(), 6)
  await start('raft')
  await writeAndKill(1)

  await convert('--to', 'paxos')
  await start('paxos')
  await writeAndKill(2)

  await convert('--storage', 'memory')
  assert.equal(stores(), 0)
  await convert('--to', 'zab')
  await start('zab')
  for (const { port } of members)
    await eventually(
      { what: 'the ephemeral node', timeoutMs: 60_000 },
      async () =>
        /\t\/t\/a\/lock\nConnections dump/.exec(await fourLetterWord(port, 'dump')) ?? undefined,
    )
  await writeAndKill(3)
})
