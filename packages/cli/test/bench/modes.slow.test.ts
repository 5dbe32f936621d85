import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import { Server } from '@quorate/server/server'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { freePort } from '../../../../harness/ports.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { benchSyntax } from '../../src/bench/bench-options.ts'
import { modes } from '../../src/bench/modes.ts'
import type { Figures } from '../../src/bench/report.ts'
import { startScriptedServer } from './scripted-server.ts'
import { startStoppingServer } from './stopping-server.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { parse } from '../tool-run.ts'

const directory = scratchDirectory('bench-test')
let server: Server

before(async () => {
  const text = `dataDir=${directory}\nclientPort=0\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\n`
  const { config } = resolveConfig({ file: { path: 'test', text } })
  server = await Server.start({ config, log: { write() {} } })
})

after(() => server.stop())

function measure(mode: string, ...args: readonly string[]): Promise<Figures> {
  const address = `127.0.0.1:${server.port}`
  const { options } = parse(benchSyntax, [mode, '--server', address, ...args])
  return modes.get(mode)!(options)
}

test('load counts replies and sums up their latencies', async () => {
  const figures = await measure('load', '--seconds', '0.2', '--warm-up', '0', '--reads', '50')
  assert.ok(Number(figures['operations']) > 0)
  assert.ok(Number(figures['p99Us']) >= Number(figures['p50Us']))
})

test('the nodes and their parents get the entries of every --acl', async () => {
  const acl = ['--acl', 'ip:127.0.0.1:cdrwa', '--acl', 'ip:10.0.0.1:r']
  await measure('load', '--seconds', '0.1', '--warm-up', '0', '--keys', '1', '--size', '7', ...acl)
  await using zk = new ZooKeeper(`127.0.0.1:${server.port}`)
  for (const path of ['/bench-7', '/bench-7/d0000', '/bench-7/d0000/n000'])
    assert.deepEqual(
      (await zk.getAcl(path)).acl.map(({ id }) => id.id),
      ['127.0.0.1', '10.0.0.1'],
    )
})

test('load runs on several threads', async () => {
  const args = ['--seconds', '0.2', '--warm-up', '0', '--threads', '2', '--connections', '3']
  const figures = await measure('load', ...args)
  assert.ok(Number(figures['operations']) > 0)
})

/** The number of packets that the server has received. */
async function receivedCount(): Promise<number> {
  const answer = await fourLetterWord(server.port, 'srvr')
  return Number(/^Received: (\d+)$/m.exec(answer)![1])
}

for (const threads of ['1', '2'])
  test(`SIGINT ends a load on ${threads} thread(s), with the figures until then`, async () => {
    const few = ['--keys', '10', '--connections', '4', '--threads', threads]
    const args = [...few, '--seconds', '3600', '--warm-up', '0', '--json']
    const words = ['bench', 'load', '--server', `127.0.0.1:${server.port}`, ...args]
    await using bench = await quorateFromSource.start(words)
    // The setup sends far fewer packets than this.
    const enough = (await receivedCount()) + 500
    while ((await receivedCount()) < enough);
    bench.signal('SIGINT')
    await bench.exited
    const figures = JSON.parse(bench.output) as Figures
    assert.ok(Number(figures['operations']) > 0)
    assert.ok(Number(figures['seconds']) < 3_600)
  })

test('fill leaves every node, and probe reads the last', async () => {
  const filled = await measure('fill', '--keys', '1500', '--size', '10', '--depth', '16')
  assert.equal(filled['operations'], 1_500)
  const probed = await measure('probe', '--path', '/bench-10/d0001/n499')
  assert.equal(probed['dataBytes'], 10)
})

test('create counts creations and deletions', async () => {
  const figures = await measure('create', '--keys', '200', '--connections', '4')
  assert.equal(figures['operations'], 200)
  assert.ok(Number(figures['deletesPerSecond']) > 0)
})

test('watch receives every notification', async () => {
  const figures = await measure('watch', '--connections', '5', '--keys', '20', '--rounds', '3')
  assert.equal(figures['operations'], 5 * 20 * 3)
})

test('sessions and pauses count what they did', async () => {
  const sessions = await measure('sessions', '--connections', '2', '--seconds', '0.1')
  assert.ok(Number(sessions['operations']) >= 2)
  const pauses = await measure('pauses', '--seconds', '0.1')
  assert.ok(Number(pauses['operations']) >= 1)
})

test('outage finds what it wrote on the server that can be reached, and counts those that refuse', async () => {
  const address = `127.0.0.1:${server.port}`
  const servers = `${address},127.0.0.1:${await freePort()}`
  const figures = await measure(
    'outage',
    '--server',
    servers,
    '--connections',
    '3',
    '--seconds',
    '0.3',
  )
  assert.ok(Number(figures['operations']) > 0)
  assert.ok(Number(figures['refused']) > 0)
  assert.ok(Number(figures['longestGapMs']) <= Number(figures['longestGapOfWritersMs']))
  assert.equal(figures['ambiguous'], 0)
  assert.equal(figures['verifiedServers'], 1)
})

test('outage takes no write for lost that a stopped server carries out late', async () => {
  await using stopping = await startStoppingServer(server.port)
  const args = ['--server', `127.0.0.1:${stopping.port},127.0.0.1:${server.port}`]
  const figures = await measure('outage', ...args, '--connections', '1', '--seconds', '1')
  assert.equal(figures['ambiguous'], 1)
  assert.equal(figures['verifiedServers'], 2)
})

test('a probe of a node that is not there gives up in time', async () => {
  const probing = measure('probe', '--path', '/absent', '--timeout', '0.2')
  await assert.rejects(probing, /Could not read \/absent within 0.2 s/)
})

test('a probe of a server that gives a session and then stalls gives up in time', async () => {
  const silent = await startScriptedServer(() => 'none')
  const { host, port } = silent.address
  const probing = measure('probe', '--timeout', '0.2', '--server', `${host}:${port}`)
  await assert.rejects(probing, /Could not read \/ within 0.2 s/).finally(() => silent.close())
})
