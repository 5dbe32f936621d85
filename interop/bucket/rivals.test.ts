/** Two members that cannot ask each other, and therefore both back up into one prefix. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
import { until } from '../../harness/wait.ts'
import { PeerQuestions } from '../../packages/server/src/ensemble/peer-questions.ts'
import { startEnsemble } from '../../harness/in-process-ensemble.ts'
import { temporaryDirectory } from '../../packages/server/test/server-fixture.ts'
import { faultyStore } from './faulty-store.ts'

const options = { timeout: 120_000 }

test('two active members that keep one backup lose no write', options, async (t) => {
  const { url, inject, names } = await faultyStore(t)
  const settings = `quorate.backup.dir=${url}\nquorate.backup.retainCount=1\nquorate.backup.interval=15s`
  const { ensemble } = await startEnsemble(t, settings, ['participant', 'participant'])
  const members = ensemble.ids.map((id) => ensemble.server(id).parts!.views.backups.schedule!)
  const archived = (nowMs = Date.now()) =>
    until(() => members.every(({ status }) => status.archivedUntilMs! > nowMs))
  await archived()
  t.mock.method(PeerQuestions.prototype, 'ask', () => Promise.resolve('unreachable'))
  await until(() => members.every(({ status }) => status.isActive))

  await using zk = new ZooKeeper(`127.0.0.1:${ensemble.port(1)}`)
  await zk.create('/a', '')
  let count = 0
  const write = () => zk.create(`/a/${count}`, `value ${count++}`)
  /** Writes while the next two such requests wait for each other, and until the work has ended. */
  const race = async (pattern: RegExp, work = () => Promise.resolve()): Promise<void> => {
    let arrivedCount = 0
    let isDone = false
    inject(pattern, ({ pass }) => (arrivedCount++, until(() => arrivedCount === 2).then(pass)), 2)
    const writing = until(() => write().then(() => isDone && arrivedCount === 2))
    await Promise.all([work().finally(() => (isDone = true)), writing])
  }
  await race(/^PUT \S+\/log\./)
  await race(/^PUT \S+\/snapshot\./, () => Promise.any(members.map((it) => it.takeNow())))
  await until(() => members.every(({ status }) => !status.isRunning))
  await race(/^PUT \S+\/log\./)
  const expected = await contentsOf(zk)
  assert.equal(expected.length, count)
  await archived()
  await zk.close()
  await ensemble.stopAll()
  assert.equal(new Set((await names()).map((name) => name.split('/')[0])).size, 1, 'one history')

  const dataDirectory = temporaryDirectory()
  await quorate.run(['restore', url, dataDirectory])
  await using rescue = await startQuorate({ dataDirectory })
  await using restored = new ZooKeeper(rescue.address)
  assert.deepEqual(await contentsOf(restored), expected)
})

async function contentsOf(zk: ZooKeeper): Promise<readonly unknown[]> {
  const names = (await zk.children('/a')).toSorted()
  return await Promise.all(names.map(async (name) => [name, await zk.getWithStat(`/a/${name}`)]))
}
