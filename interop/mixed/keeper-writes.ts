/** A Quorate leader logs the writes of ClickHouse Keeper as ordinary multis, which Apache ZooKeeper must apply with the same result. */
import assert from 'node:assert/strict'
import { openAcl } from '@quorate/protocol/client/acl'
import {
  createRequest,
  pathWatchRequest,
  statResponse,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { pathLimitRequest } from '@quorate/protocol/client/keeper-records'
import { type MultiOp, multiRequest, multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Ensemble } from '../../harness/ensemble.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { assertEqualTrees, assertNoDigestDiffers } from './equal-trees.ts'

export async function assertKeeperWritesReplicate(ensemble: Ensemble): Promise<void> {
  await using session = await RawSession.open((await ensemble.awaitLeader()).port)
  const node = { data: Buffer.from('value'), acl: openAcl, flags: 0 }
  const create = (path: string): MultiOp => ({ type: OpCode.createIfNotExists, path, ...node })
  const multi = async (...ops: readonly MultiOp[]): Promise<readonly number[]> =>
    (await session.ask(OpCode.multi, multiRequest, ops, multiResponse)).map(({ type }) => type)

  for (const path of ['/k', '/k', '/k/alone', '/k/alone/child'])
    await session.call(OpCode.createIfNotExists, createRequest, { path, ...node })
  const removal = { path: '/k/alone', limit: 2 }
  const { err } = await session.call(OpCode.removeRecursive, pathLimitRequest, removal)
  assert.equal(err, ErrorCode.Ok)

  const top = { path: '/k', watch: false }
  const { stat } = await session.ask(OpCode.exists, pathWatchRequest, top, statResponse)
  const ops: readonly MultiOp[] = [
    { type: OpCode.checkStat, path: '/k', version: -1, stat },
    { type: OpCode.checkNotExists, path: '/k/missing', version: -1 },
    ...['/k', '/k/kept', '/k/leaf', '/k/tree', '/k/tree/a', '/k/tree/a/b'].map(create),
    { type: OpCode.tryRemove, path: '/k/missing', version: -1 },
    { type: OpCode.tryRemove, path: '/k/leaf', version: -1 },
    { type: OpCode.removeRecursive, path: '/k/tree', limit: 3 },
  ]
  assert.deepEqual(
    await multi(...ops),
    ops.map(({ type }) => type),
  )
  const failed = await multi(
    create('/k/kept/undone'),
    { type: OpCode.removeRecursive, path: '/k', limit: 3 },
    { type: OpCode.check, path: '/k', version: -1 },
  )
  assert.deepEqual(failed, [OpCode.error, OpCode.error, OpCode.error])

  const paths = (await assertEqualTrees(ensemble)).map(({ path }) => path)
  assert.deepEqual(
    paths.filter((path) => path.startsWith('/k')),
    ['/k', '/k/kept'],
  )
  await assertNoDigestDiffers(ensemble)
}
