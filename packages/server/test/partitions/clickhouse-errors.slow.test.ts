/** ClickHouse exceeds a hard quota, on a plain server and in a data group. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { LineLog } from '../../../../harness/line-log.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { thisMachine } from '../../src/machine.ts'
import { standaloneConfig, temporaryDirectory } from '../server-fixture.ts'
import { create, placed } from './placed-units.ts'

const { Ok, BadArguments, QuotaExceeded, RuntimeInconsistency } = ErrorCode
const partitions =
  'quorate.partitions=/t/*\nquorate.partitions.groups=1\nquorate.partitions.requireAdministrator=false'

async function setQuota(port: number): Promise<void> {
  await using client = await RawSession.open(port)
  const nodes = [
    ['t', ''],
    ['t/a', ''],
    ['t/a/zookeeper_limits', 'count=-1,bytes=-1=;countHardLimit=1'],
    ['t/a/zookeeper_stats', 'count=0,bytes=0'],
  ]
  for (const [path, data] of nodes)
    assert.equal((await client.create(`/zookeeper/quota/${path}`, data)).err, Ok, path)
}

/** The code of a create, and then both codes of each operation of a multi. */
async function refusals(client: RawSession): Promise<number[]> {
  const check = { type: OpCode.check, path: '/t/a', version: -1 } as const
  const creation = {
    type: OpCode.create,
    path: '/t/a/x',
    data: null,
    acl: openAcl,
    flags: 0,
  } as const
  const { err } = await client.create('/t/a/x')
  const { body } = await client.call(OpCode.multi, multiRequest, [check, creation, check])
  return [err, ...[5, 9, 18, 22, 31, 35].map((at) => readInt32(body, at))]
}

function expected(err: number): number[] {
  return [err, Ok, Ok, err, err, RuntimeInconsistency, RuntimeInconsistency]
}

for (const isPartitioned of [false, true])
  for (const keeperApi of [false, true])
    test(
      `only ClickHouse gets BadArguments for a quota (partitions: ${isPartitioned}, keeperApi: ${keeperApi})`,
      { timeout: 60_000 },
      async (t) => {
        const lines = ['forceSync=no', 'enforceQuota=true', `quorate.keeperApi=${keeperApi}`]
        if (isPartitioned) lines.push(partitions)
        const config = standaloneConfig(temporaryDirectory(), lines.join('\n'))
        const server = await startServer({
          config,
          log: new LineLog(),
          machine: { ...thisMachine },
        })
        t.after(() => server.stop())
        await create(server, '/t', '/t/a')
        await setQuota(server.port)
        if (isPartitioned) await create(server, '/t/b').then(() => placed(server, ['/t/b']))
        await using clickHouse = await RawSession.open(server.port)
        await using other = await RawSession.open(server.port)
        await clickHouse.get('/keeper/feature_flags')
        assert.deepEqual(await refusals(clickHouse), expected(BadArguments))
        assert.deepEqual(await refusals(other), expected(QuotaExceeded))
      },
    )
