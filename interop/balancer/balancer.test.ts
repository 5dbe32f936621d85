/** The commands of the page for programs without a client, with HAProxy and Prometheus. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { ZooKeeper } from '@quorate/client'
import type { ChildProgram } from '../../harness/child-program.ts'
import { Ensemble, startAll, threeServers } from '../../harness/ensemble.ts'
import { freePort } from '../../harness/ports.ts'
import { serversOfEitherKind } from '../../harness/servers-under-test.ts'
import { until } from '../../harness/wait.ts'
import { Site } from './site.ts'

const limits = { timeout: 300_000 }

async function exitCodeOf(site: Site, line: string): Promise<number | null> {
  return (await (await site.start(line)).exited).code
}

for (const kind of serversOfEitherKind)
  it(
    `a pipeline applies 1,000 files to ${kind.name}, detects drift and prunes`,
    limits,
    async () => {
      await using server = await kind.start()
      await using zk = new ZooKeeper(server.address)
      await using site = new Site(server.address)
      const lines = site.linesWith('quorate apply')
      const [dryRun, apply, check] = lines as [string, string, string]
      for (let n = 0; n < 1_000; n++) site.write(`config/team-${n % 10}/${n}.yaml`, `n: ${n}\r\n`)

      assert.equal(await exitCodeOf(site, dryRun), 0)
      assert.equal(await zk.exists('/app'), null)
      assert.equal(await exitCodeOf(site, apply), 0)
      assert.equal(await exitCodeOf(site, check), 0)
      await zk.set('/app/config/team-1/1.yaml', 'edited')
      rmSync(join(site.directory, 'config/team-2/2.yaml'))
      assert.notEqual(await exitCodeOf(site, check), 0)
      assert.equal(await exitCodeOf(site, apply), 0)

      assert.equal(await zk.get('/app/config/team-1/1.yaml'), 'n: 1\r\n')
      assert.equal(await zk.exists('/app/config/team-2/2.yaml'), null)
      assert.equal(await exitCodeOf(site, check), 0)
    },
  )

it('HAProxy fails no request in a deploy, a leader kill and a full outage', limits, async (t) => {
  await using ensemble = await Ensemble.start(threeServers)
  await using site = new Site(ensemble.connectString)
  const port = await site.startDaemons()
  const register = site
    .linesWith('quorate register')[0]!
    .replace('--port', '--address 127.0.0.1 --port')
  const startInstance = async (): Promise<ChildProgram> =>
    await site.start(register.replaceAll('8080', String(await freePort())))
  const awaitAnswersOf = async (count: number): Promise<void> => {
    const from = site.answers.length
    const isEven = (): boolean =>
      site.answers.length > from + 30 && new Set(site.answers.slice(-30)).size === count
    await until(() => site.backends.at(-1)?.length === count && isEven())
  }
  const instances = [await startInstance(), await startInstance(), await startInstance()]
  await site.start(site.linesWith('quorate watch')[0]!)
  await until(() => site.backends.at(-1)?.length === 3)
  site.startLoad(port)
  await awaitAnswersOf(3)

  for (const old of instances) {
    old.signal('SIGTERM')
    assert.equal((await old.exited).code, 0, old.logTail())
    await awaitAnswersOf(2)
    await startInstance()
    await awaitAnswersOf(3)
  }
  assert.equal(new Set(site.answers).size, 6)

  const reloadCount = site.backends.length
  await ensemble.killAndRestart(await ensemble.awaitLeader())
  // This session is at least as long as those of the commands. Its node shows when the servers have expired it.
  await using witness = new ZooKeeper(ensemble.connectString, { onExpired: 'end' })
  await witness.create('/witness', '', { ephemeral: true })
  witness.on('state', () => {})
  const members = ensemble.running
  await Promise.all(members.map((member) => member.stop()))
  await until(() => witness.state === 'expired', { timeoutMs: 120_000 })
  await startAll(members)
  await using zk = new ZooKeeper(ensemble.connectString)
  await until(async () => (await zk.exists('/witness')) === null)
  assert.equal(site.backends.length, reloadCount)

  const [id] = await zk.children('/services/web')
  assert.equal(await exitCodeOf(site, `quorate register /services/web --disable ${id}`), 0)
  await awaitAnswersOf(2)
  assert.equal(await exitCodeOf(site, `quorate register /services/web --enable ${id}`), 0)
  await awaitAnswersOf(3)

  await until(async () => isDeepStrictEqual(await site.targets(), site.backends.at(-1)!.toSorted()))
  assert.deepEqual(site.failures, [])
  t.diagnostic(`${site.answers.length} requests, ${site.backends.length} reloads`)
})
