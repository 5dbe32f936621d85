/** Shadows that have bugs, die, freeze or lag, beside one Apache ZooKeeper ensemble. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { openAcl, Perms } from '@quorate/protocol/client/acl'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Ensemble } from '../../harness/ensemble.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { quorate, QuorateProgram } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { slowDiskWrapper } from '../../harness/slow-disk.ts'
import { until } from '../../harness/wait.ts'
import { preloading, ShadowProcess } from './shadow-process.ts'

const timeout = 180_000
const ensemble = await Ensemble.start({ voters: ['apache', 'apache', 'apache'], heapMb: 384 })
after(() => ensemble.dispose())
const leader = await ensemble.awaitLeader()

async function learnerCount(): Promise<number> {
  return Number((await serverMetrics(leader.port)).get('learners'))
}

test(
  'a shadow that samples nothing causes no transaction, and has no verdict',
  { timeout },
  async () => {
    const before = await leader.awaitServing()
    await using shadow = await ShadowProcess.start(ensemble, { args: ['--sample-rate', '0'] })
    await shadow.awaitLine(/Following/)
    assert.equal((await shadow.report(3, 'SIGTSTP')).verdict, 'inconclusive')
    assert.equal((await leader.awaitServing()).zxid, before.zxid)
  },
)

test(
  'three mutants are each reported once, without values or identities',
  { timeout },
  async () => {
    await using zk = new ZooKeeper(ensemble.connectString)
    for (const path of ['/set', '/parent', '/parent/deleted', '/acl'])
      await zk.create(path, 'secret')
    const kind = preloading('injected-bugs.ts')
    await using shadow = await ShadowProcess.start(ensemble, { kind })
    await shadow.awaitLine(/Following/)
    const { mzxid } = await zk.set('/set', 'secret')
    await zk.delete('/parent/deleted')
    const { pzxid } = (await zk.exists('/parent'))!
    for (let i = 0; i < 10; i++) {
      await zk.set('/set', `secret ${i}`)
      await zk.create(`/sound${i}`, 'secret')
    }
    await zk.setAcl('/acl', [
      ...openAcl,
      { perms: Perms.all, id: { scheme: 'digest', id: digestId('secret:x') } },
    ])
    await shadow.awaitLine(/Difference: \/acl at zxid 0x\w+: .* ACL/)
    const { differences } = await shadow.report(1, 'SIGINT')
    assert.deepEqual(
      differences
        .filter((each) => each.kind === 'digest')
        .map(({ path, zxid }) => [path, Number(zxid)]),
      [
        ['/set', mzxid],
        ['/parent/deleted', pzxid],
      ],
    )
    assert.doesNotMatch(shadow.program.output + shadow.program.errors, /secret|sound/)
  },
)

test(
  "Apache's wrong digest for the container flag is a finding, not a difference",
  { timeout },
  async () => {
    await using shadow = await ShadowProcess.start(ensemble)
    await shadow.awaitLine(/Following/)
    await using session = await RawSession.open(leader.port)
    for (const path of ['/flagged', '/flagged/too'])
      await session.create(path, 'v', CreateMode.container)
    await session.create('/flagged/plain', null)
    await shadow.awaitLine(/Applied ([5-9]|\d\d+) .* \d{3,} reads/)
    const { findings } = await shadow.report(0, 'SIGINT')
    assert.ok(findings.some(({ code }) => code === 'CONTAINER_FLAG'))
  },
)

test(
  'a killed and a frozen shadow are dropped, and clients do not notice',
  { timeout },
  async (t) => {
    // A raw session fails if it loses its connection.
    await using session = await RawSession.open(leader.port, { timeOut: 120_000 })
    await using killed = await ShadowProcess.start(ensemble)
    await using frozen = await ShadowProcess.start(ensemble)
    for (const shadow of [killed, frozen]) await shadow.awaitLine(/Following/)
    assert.equal(await learnerCount(), 4)
    await killed.program.kill()
    await frozen.program.suspend()
    const from = frozen.program.errors.length
    let longestMs = 0
    await until(async () => {
      const startMs = performance.now()
      assert.equal(
        (await session.create('/n', 'x'.repeat(200_000), CreateMode.ephemeralSequential)).err,
        0,
      )
      longestMs = Math.max(longestMs, performance.now() - startMs)
      return (await learnerCount()) === 2
    })
    t.diagnostic(`the longest write took ${Math.round(longestMs)} ms`)
    assert.ok(longestMs < 4_000)
    frozen.program.signal('SIGCONT')
    await frozen.awaitLine(/Following/, from)
    assert.equal((await frozen.report(0, 'SIGINT')).leaderChanges, 0)
  },
)

test('a shadow whose disk stalls leaves, and reports that', { timeout }, async () => {
  const directory = scratchDirectory('stalls')
  const wrapper = await slowDiskWrapper({ stalls: { directory, paths: '*/version-2/log.*' } })
  await using shadow = await ShadowProcess.start(ensemble, {
    kind: new QuorateProgram([...wrapper, ...quorate.prefix]),
  })
  await shadow.awaitLine(/Following/)
  writeFileSync(join(directory, 'write'), '')
  await using zk = new ZooKeeper(ensemble.connectString)
  await zk.create('/large', '')
  for (let i = 0; i < 72; i++) await zk.set('/large', 'x'.repeat(1_000_000))
  await shadow.awaitLine(/SHADOW_LAGGING/)
  await until(async () => (await learnerCount()) === 2)
  rmSync(join(directory, 'write'))
  assert.equal((await shadow.report(3)).failure?.code, 'SHADOW_LAGGING')
})
