/** The four-letter words of a partitioned server, compared with those of an unpartitioned one. */
import assert from 'node:assert/strict'
import { readdirSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { it, type TestContext } from 'node:test'
import { addWatchRequest, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { thisMachine } from '../../src/machine.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { standaloneConfig, temporaryDirectory } from '../server-fixture.ts'
import { create, placed } from './placed-units.ts'
import { fourLetterWord, serverMetrics } from '../../../../harness/four-letter-words.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'

async function start(t: TestContext, lines: string) {
  const root = temporaryDirectory()
  const settings = `dataLogDir=${root}/log\ntickTime=100\nmaxSessionTimeout=60000\n${lines}`
  const config = standaloneConfig(`${root}/data`, settings)
  const server = await startServer({ config, log: new LineLog(), machine: { ...thisMachine } })
  t.after(() => server.stop())
  await create(server, '/t', '/t/a', '/t/b')
  return { server, root }
}

/** Sets watches and creates ephemeral nodes. @returns the sorted lines of the words, with names for the sessions */
async function wordsAfterUse(t: TestContext, port: number): Promise<unknown> {
  const one = await RawSession.open(port)
  const two = await RawSession.open(port)
  t.after(() => [one, two].forEach((client) => client.abandon()))
  for (const path of ['/e', '/t/a/e', '/t/b/e']) {
    await one.create(path, '', 1)
    await one.call(OpCode.exists, pathWatchRequest, { path, watch: true })
  }
  await two.create('/t/b/two', '', 1)
  await two.call(OpCode.exists, pathWatchRequest, { path: '/t/a/e', watch: true })
  await two.call(OpCode.getChildren, pathWatchRequest, { path: '/t/b', watch: true })
  await two.call(OpCode.addWatch, addWatchRequest, { path: '/t/a', mode: 0 })
  await two.call(OpCode.addWatch, addWatchRequest, { path: '/t', mode: 1 })
  const sorted = (answer: string): string[] =>
    answer
      .replaceAll(one.sessionId.toString(16), 'one')
      .replaceAll(two.sessionId.toString(16), 'two')
      .split(/^(?!\t)/m)
      .map((entry) => entry.split('\n').toSorted().join())
      .toSorted((a, b) => a.localeCompare(b))
  const lists = await Promise.all(
    ['wchs', 'wchc', 'wchp'].map((word) => fourLetterWord(port, word)),
  )
  // Like netcat, this client ends its output before the answer is ready.
  const dump = await text(connect(port, '127.0.0.1').end('dump'))
  const ephemerals = /ephemeral nodes dump:\n(.*)Connections dump/s.exec(dump)![1]
  return [[...lists, ephemerals].map(sorted), (await serverMetrics(port)).get('watch_count')]
}

function bytesOf(directory: string, pattern: RegExp): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name))
    .reduce((sum, name) => sum + statSync(`${directory}/${name}`).size, 0)
}

it('covers all groups', { timeout: 60_000 }, async (t) => {
  const plain = await start(t, '')
  const { server, root } = await start(t, 'quorate.partitions=/t/*\nquorate.partitions.groups=2')
  const [group] = await placed(server, ['/t/a', '/t/b'])
  assert.deepEqual(await wordsAfterUse(t, server.port), await wordsAfterUse(t, plain.server.port))

  await create(server, ...Array.from({ length: 128 }, (_, i) => `/t/a/${i}`))
  const digests = new RegExp(`^Group ${group}:\\n80: -?\\d+$`, 'm')
  await until(async () => digests.test(await fourLetterWord(server.port, 'hash')))
  const metrics = await serverMetrics(server.port)
  for (const name of ['cnt_fsynctime', 'applied_txn_count'])
    assert.ok(Number(metrics.get(name)) >= 120, name)
  await until(async () => {
    const data = bytesOf(`${root}/data`, /snapshot\./)
    const log = bytesOf(`${root}/log`, /log\.\w{1,8}$/)
    return (
      (await fourLetterWord(server.port, 'dirs')) === `datadir_size: ${data}\nlogdir_size: ${log}\n`
    )
  })
})
