/** A standalone partitioned server, with real threads and files. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { describe, it, type TestContext } from 'node:test'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { stat } from '@quorate/protocol/client/stat'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { thisMachine } from '../../src/machine.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { assertReadable, create, placed, untilGroupsServe } from './placed-units.ts'
import { standaloneConfig, temporaryDirectory } from '../server-fixture.ts'
import { until } from '../../../../harness/wait.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { serverMetrics } from '../../../../harness/four-letter-words.ts'

function directoryFor(t: TestContext) {
  const root = temporaryDirectory()
  const log = new LineLog()

  const start = async (lines: string, machine = thisMachine): Promise<RunningServer> => {
    const config = standaloneConfig(
      `${root}/data`,
      `dataLogDir=${root}/log\ntickTime=100\n${lines}`,
    )
    const server = await startServer({ config, log, machine })
    t.after(() => server.stop())
    return server
  }
  return { root, log, start }
}

async function figure(server: RunningServer, name: string): Promise<number | undefined> {
  const value = (await serverMetrics(server.port)).get(name)
  return value === undefined ? undefined : Number(value)
}

describe('a standalone partitioned server', { timeout: 60_000 }, () => {
  for (const threads of [true, false])
    it(`partitions existing data in place, and refuses it without the same patterns, with threads=${threads}`, async (t) => {
      const partitioned = `quorate.partitions=/t/*\nquorate.partitions.groups=1\nquorate.partitions.threads=${threads}\n`
      const { root, log, start } = directoryFor(t)
      let server = await start('')
      await create(server, '/t', '/t/a', '/t/a/old')
      assert.equal(await figure(server, 'quorate_partition_groups'), undefined)
      await server.stop()

      server = await start(`${partitioned}audit.enable=true\nquorate.audit.file=${root}/audit.log`)
      assert.deepEqual(await placed(server, ['/t/a']), [1])
      const client = await RawSession.open(server.port)
      assert.equal((await client.create('/t/a/new', '/t/a/new', 1)).err, 0)
      await assertReadable(server, '/t/a/old', '/t/a/new')
      await until(async () => (await figure(server, 'ephemerals_count')) === 1)
      const sentCount = (await figure(server, 'packets_sent'))!
      await client.get('/t/a/new')
      assert.equal(await figure(server, 'packets_sent'), sentCount + 1)
      client.abandon()
      assert.equal(await figure(server, 'quorate_partition_groups'), 1)
      const loaded = await log.until('RECOVERED', {
        where: ({ fields }) => fields?.['group'] === 1,
      })
      assert.match(loaded.message, /^Group 1: /)
      await server.stop()
      assert.equal(readFileSync(`${root}/audit.log`, 'utf8').match(/znode=\/t\/a\/new/g)?.length, 1)
      assert.ok(existsSync(`${root}/log/groups/1/version-2/log.1`))

      const refusal = {
        code: 'DATA_PARTITION_MISMATCH',
        message: /Set quorate\.partitions=\/t\/\*/,
      }
      await assert.rejects(start(''), refusal)
      await assert.rejects(start('quorate.partitions=/u/*'), refusal)

      writeFileSync(`${root}/log/groups/1/version-2/log.1`, 'This is not a transaction log.')
      await assert.rejects(start(partitioned), { code: 'RECOVERY_FAILED', message: /^Group 1: / })

      rmSync(`${root}/data/version-2`, { recursive: true })
      await assert.rejects(start(partitioned), { ...refusal, message: /holds data groups, but/ })
    })

  it('opens a directory that an earlier build wrote in data format 3', async (t) => {
    const { root, start } = directoryFor(t)
    cpSync(new URL('fixtures/format-3', import.meta.url), root, { recursive: true })
    const server = await start('quorate.partitions=/t/*\nquorate.partitions.groups=2', {
      ...thisMachine,
    })
    await untilGroupsServe(server, 2)
    assert.deepEqual(await placed(server, ['/t/a', '/t/b', '/t/moved']), [1, 2, 2])
    const client = await RawSession.open(server.port)
    const text = readFileSync(`${root}/stats.json`, 'utf8')
    for (const [path, expected] of Object.entries(JSON.parse(text) as Record<string, unknown>)) {
      assert.equal(await client.get(path), path.replace(/\d+$/, ''))
      const found = await client.ask(OpCode.exists, pathWatchRequest, { path, watch: false }, stat)
      assert.deepEqual({ ...found, ephemeralOwner: String(found.ephemeralOwner) }, expected)
    }
    assert.equal((await client.create('/t/moved/n-', '', 2)).err, 0)
    assert.equal(await client.get('/t/moved/n-0000000004'), '')
    client.abandon()
  })
})
