import assert from 'node:assert/strict'
import { totalmem } from 'node:os'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { OpCode } from '@quorate/protocol/client/op-code'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'
import { replicaOptionsOf } from '../../src/lifecycle/server-options.ts'
import { thisMachine } from '../../src/machine.ts'
import { memoryBudgetOf, withinBudget } from '../../src/memory/memory-budget.ts'
import { heapBytesMax } from '../../src/memory/process-memory.ts'
import { standaloneConfig, startStandalone } from '../server-fixture.ts'
import { budgetBytes, FakeGauge } from './fake-gauge.ts'

it('follows the machine unless it is set, and then lowers the bounds that do not fit', () => {
  assert.ok(memoryBudgetOf(standaloneConfig('data')).totalBytes <= totalmem())
  assert.throws(() => standaloneConfig('data', 'quorate.memoryBytesMax=512'), /67108864/)
  const mebibytes = [2 ** 28, 2 ** 33].flatMap((bytes) => {
    const config = standaloneConfig(
      'data',
      `quorate.storage=rocksdb\nquorate.memoryBytesMax=${bytes}`,
    )
    const { cacheBytes } = withinBudget(config, { write() {} }).storage
    return [cacheBytes / 2 ** 20, replicaOptionsOf(config).queuedBytesTotalMax / 2 ** 20]
  })
  assert.deepEqual(mebibytes, [64, 64, 256, 1_024])
})

it('keeps the reserve of watches within the heap, however large the budget is', () => {
  const { watchReserveBytes } = memoryBudgetOf({ memoryBytesMax: 2 ** 45, juteMaxBuffer: 1_024 })
  assert.ok(watchReserveBytes < heapBytesMax / 20)
})

const refusal = { code: 'SystemError' }
const settings = `quorate.memoryBytesMax=${budgetBytes}\nforceSync=no\nDigestAuthenticationProvider.superDigest=${digestId('super:secret')}\n`
const modes = { plain: '', partitioned: 'quorate.partitions=/units/*\nquorate.partitions.groups=1' }

for (const [mode, lines] of Object.entries(modes))
  it(`refuses only new load while the memory of a ${mode} server is full`, async (t) => {
    const memory = new FakeGauge()
    const { port } = await startStandalone(t, settings + lines, {
      machine: { ...thisMachine, memory },
    })
    const isFull = async (): Promise<boolean> =>
      (await fourLetterWord(port, 'srvr')).includes('Memory: full')
    await using zk = new ZooKeeper(`127.0.0.1:${port}`)
    for (const path of ['/units', '/units/a', '/units/a/old']) await zk.create(path, 'one')
    const watcher = await RawSession.open(port)
    memory.live = 92
    await until(isFull)

    await Promise.all([
      zk.set('/units/a', 'two'),
      assert.rejects(zk.set('/units/a', 'longer'), refusal),
      assert.rejects(zk.create('/units/a/new'), refusal),
      assert.rejects(zk.create('/units/b'), refusal),
      assert.rejects(zk.create('/units/a'), { code: 'NodeExists' }),
      assert.rejects(zk.transaction().create('/new').commit(), refusal),
      assert.rejects(zk.changes('/units/a').opened(), refusal),
      zk.delete('/units/a/old'),
    ])

    const watch = async (i: number): Promise<number> => {
      const path = `/units/a/${i}`.padEnd(500_000, 'x')
      return (await watcher.call(OpCode.exists, pathWatchRequest, { path, watch: true })).err
    }
    const errors = []
    for (let i = 0; i < 8; i++) errors.push(await watch(i))
    assert.deepEqual([errors[0], errors[7]], [-101, -1])

    await using administrator = new ZooKeeper(`127.0.0.1:${port}`)
    await administrator.addAuth('digest', 'super:secret')
    await administrator.create('/units/a/note')
    for (let i = 1; i < 8; i++) await RawSession.open(port)
    await assert.rejects(RawSession.open(port))
    assert.equal(await (await watcher.moveTo(port)).get('/units/a'), 'two')

    memory.live = 70
    await until(async () => !(await isFull()))
    assert.equal((await (await RawSession.open(port)).create('/units/a/new')).err, 0)
  })
