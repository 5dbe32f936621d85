import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ReplicaDriver } from '../../src/compat/driver-history.ts'
import { Replica } from '../../src/compat/replica.ts'
import { freshTree } from '../../../tree/test/tree-fixture.ts'
import { type ClientWorld, create, TestClient, testOptions } from '../replica-fixture.ts'

test("the deprecated Replica uses its caller's log, snapshots and clock", () => {
  const logged: Zxid[] = []
  const snapshots: Zxid[] = []
  const steps: (() => void)[] = []
  const settle = (): void => {
    while (steps.length > 0) steps.shift()!()
  }
  const driver: ReplicaDriver = {
    append: (zxid) => logged.push(zxid),
    sync: (upTo) => steps.push(() => replica.synced(upTo)),
    requestTurnEnd: () => steps.push(() => replica.turnEnded()),
    takeSnapshot(image) {
      snapshots.push(image.zxid)
      image.close()
      steps.push(() => replica.snapshotEnded())
    },
    report() {},
  }
  const options = { ...testOptions, snapCount: 0 }
  const replica = new Replica(options, driver, freshTree(), { monotonicMs: 0, wallMs: 1 })
  const world: ClientWorld = {
    closed: [],
    drained() {},
    receive({ connection }, bytes) {
      replica.received(connection, bytes, 0, bytes.length)
      settle()
    },
  }
  const client = new TestClient(world, '127.0.0.1')
  client.connection = replica.connected(client)
  client.connect()
  assert.equal(create(client, '/a').err, ErrorCode.Ok)
  assert.deepEqual([replica.lastZxid, replica.view().sessionCount], [2, 1])
  replica.advanceClock(20_000, 20_001)
  replica.ticked()
  settle()
  assert.ok(client.isClosed)
  assert.deepEqual(logged, [1, 2, 3])
  assert.deepEqual(snapshots, logged)
})
