/** Linearizable reads in a mixed ensemble. Under an Apache leader they use a failing write, and under a Quorate leader they use pings. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Ensemble } from '../../harness/ensemble.ts'
import { serverState } from '../../harness/four-letter-words.ts'
import { assertKeeperWritesReplicate } from './keeper-writes.ts'
import { type Mix, mixedOptions } from './mixed-options.ts'

const timeout = 180_000
const roundCount = 50

interface Case {
  readonly name: string
  readonly voters: Mix['voters']
  readonly writesAt: number
  readonly readsAt: number
  /** Transactions that a read leaves behind. */
  readonly txnsPerRead: number
}

const cases: readonly Case[] = [
  {
    name: 'a follower of Apache’s leader has it decide about a write that fails',
    voters: ['quorate', 'quorate', 'apache'],
    writesAt: 1,
    readsAt: 2,
    txnsPerRead: 1,
  },
  {
    name: 'a leader of ours has Apache’s followers confirm it, and writes nothing',
    voters: ['apache', 'apache', 'quorate'],
    writesAt: 1,
    readsAt: 3,
    txnsPerRead: 0,
  },
]

async function lastCounterAt(port: number): Promise<number> {
  return Number((await serverState(port))!.zxid & 0xffff_ffffn)
}

for (const { name, voters, writesAt, readsAt, txnsPerRead } of cases)
  test(`for a linearizable read ${name}`, { timeout }, async (t) => {
    const configuration = ['quorate.keeperApi=true']
    await using ensemble = await Ensemble.start(mixedOptions({ voters, configuration }))
    await using disposables = new AsyncDisposableStack()
    const [writer, reader] = [writesAt, readsAt].map((id) =>
      disposables.use(new ZooKeeper(`127.0.0.1:${ensemble.member(id).port}`, { timeout: 30_000 })),
    ) as [ZooKeeper, ZooKeeper]
    await writer.create('/x', 'first')
    assert.equal(await reader.get('/x', { read: 'linearizable' }), 'first')
    for (let round = 0; round < roundCount; round++) {
      await writer.set('/x', `${round}`)
      assert.equal(await reader.get('/x', { read: 'linearizable' }), `${round}`)
    }
    const { port } = ensemble.member(readsAt)
    const before = await lastCounterAt(port)
    for (let round = 0; round < roundCount; round++)
      assert.equal((await reader.exists('/x', { read: 'linearizable' }))?.version, roundCount)
    assert.equal(await lastCounterAt(port), before + roundCount * txnsPerRead)
    // These checks share the ensemble, which takes much longer to start than they take to run.
    await t.test('all servers agree on a sequence counter after a marker child', async () => {
      const marker = '/x/.quorate-sequence-0001000000'
      await writer.transaction().create(marker).delete(marker).commit()
      await reader.sync('/x')
      for (const zk of [writer, reader])
        assert.equal((await zk.exists('/x'))?.cversion, voters.at(-1) === 'quorate' ? 2_000_000 : 2)
    })
    if (voters.at(-1) === 'quorate')
      await t.test('Apache ZooKeeper followers apply the writes of ClickHouse Keeper', () =>
        assertKeeperWritesReplicate(ensemble),
      )
  })
