/**
 * The counter of an epoch runs out, in a mixed ensemble: whoever leads, another epoch begins and nothing acknowledged is lost
 * (ZOOKEEPER-1277). Four thousand million writes would take days, so the leader of either kind is made to begin near the end.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { resolveConfig } from '@quorate/config/server-config'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { startServer } from '@quorate/server/lifecycle/start-server'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import { assertEqualTrees } from './equal-trees.ts'
import { mixedOptions } from './mixed-options.ts'

const timeout = 120_000
/** Writes that are left in the epoch, and those that are made. */
const leftCount = 150
const writeCount = 300

function createLoad(): WriteLoad {
  return new WriteLoad('/load', { isPlain: true, isRetried: ({ retryable }) => retryable })
}

function assertRolledOver(zxids: readonly Zxid[], counterMax: number): void {
  const next = zxids.findIndex((zxid) => epochOf(zxid) > epochOf(zxids[0]!))
  assert.ok(next > 0, 'all are of one epoch')
  const last = counterOf(zxids[next - 1]!)
  assert.ok(last <= counterMax && last > counterMax - leftCount / 2, `the epoch ended at ${last}`)
}

async function assertAllThere(ensemble: Ensemble, load: WriteLoad): Promise<void> {
  await assertEqualTrees(ensemble)
  await using reader = new ZooKeeper(ensemble.connectString)
  await load.verify(reader)
}

test('a server of ours follows an Apache leader whose epoch ends', { timeout }, async () => {
  await using ensemble = await Ensemble.create(
    mixedOptions({
      voters: ['quorate', 'apache', 'apache'],
      properties: {
        'zookeeper.testingonly.initialZxid': String(0xffff_ffff - leftCount),
        // To such a leader its followers come with a gap behind them, which ours would not take from a log.
        'zookeeper.forceSnapshotSync': 'true',
      },
    }),
  )

  await ensemble.startInOrder([2, 3])
  const ours = ensemble.member(1)
  await using zk = new ZooKeeper(ours.address, { timeout: 30_000 })
  const load = createLoad()
  await load.write(zk, writeCount)
  assertRolledOver(await load.verify(zk), 0xffff_ffff)
  await assertAllThere(ensemble, load)
})

/** Runs the member in this process, where its epochs can be made short. */
function startWithShortEpochs(
  member: EnsembleMember,
  zxidCounterMax: number,
): Promise<RunningServer> {
  const path = member.configurationFile
  const { config } = resolveConfig({ file: { path, text: readFileSync(path, 'utf8') } })
  const { ensemble } = config
  assert.ok(ensemble !== undefined)
  const zab = { ...ensemble.zab, zxidCounterMax }
  return startServer({
    config: { ...config, ensemble: { ...ensemble, zab } },
    log: { write() {} },
  })
}

test('Apache’s servers follow a leader of ours whose epoch ends', { timeout }, async () => {
  await using ensemble = await Ensemble.create(
    mixedOptions({ voters: ['apache', 'apache', 'quorate'] }),
  )
  await using disposables = new AsyncDisposableStack()
  const ours = ensemble.member(3)
  const server = await startWithShortEpochs(ours, leftCount)
  let isOurs = true
  disposables.defer(async () => {
    if (isOurs) await server.stop()
  })
  await ensemble.startInOrder([1, 2])
  assert.equal((await ours.state())?.mode, 'leader')
  const zk = disposables.use(new ZooKeeper(ensemble.connectString, { timeout: 30_000 }))
  const load = createLoad()
  await load.write(zk, writeCount)
  assertRolledOver(await load.verify(zk), leftCount)
  await server.stop()
  isOurs = false
  await ours.start()
  await ours.awaitServing()
  await assertAllThere(ensemble, load)
})
