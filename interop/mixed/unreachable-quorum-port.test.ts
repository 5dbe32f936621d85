/** Server 3 is the preferred leader, but the other servers cannot reach its quorum port. Its election port works. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { describe, test } from 'node:test'
import type { KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { createAt, existsAt } from '../../harness/node-calls.ts'
import { freePorts } from '../../harness/ports.ts'
import { acceptsConnections } from '../../harness/raw-client.ts'
import { until } from '../../harness/wait.ts'

const timeout = 180_000
const configuration = ['tickTime=1000', 'initLimit=8']

const cases: readonly (readonly ['refuses connections' | 'never answers', ...KindName[]])[] = [
  ['refuses connections', 'quorate', 'quorate', 'quorate'],
  ['never answers', 'quorate', 'quorate', 'quorate'],
  ['refuses connections', 'apache', 'apache', 'quorate'],
  ['refuses connections', 'quorate', 'quorate', 'apache'],
]

function testCase(
  [failure, ...voters]: (typeof cases)[number],
  settings: readonly string[] = [],
): void {
  const who = [...voters, ...settings].join(', ')
  test(`${who} serve when the last one's port ${failure}`, { timeout }, async (t) => {
    await using ensemble = await Ensemble.create({
      voters,
      configuration: [...configuration, ...settings],
    })
    const first = ensemble.member(1)
    const second = ensemble.member(2)
    const third = ensemble.member(3)
    const [wrongPort] = await freePorts(1)
    for (const { configurationFile } of [first, second]) {
      const text = readFileSync(configurationFile, 'utf8')
      const rightPort = third.settings.quorumPort
      writeFileSync(configurationFile, text.replace(`:${rightPort}:`, `:${wrongPort}:`))
    }
    if (failure === 'never answers') {
      const silent = createServer((socket) => socket.resume().on('error', () => {}))
      await once(silent.listen(wrongPort, '127.0.0.1'), 'listening')
      t.after(() => silent.close())
    }

    // Server 3 is looking before the others start, so they elect it first.
    await third.start()
    await until(() => acceptsConnections(third.settings.electionPort))
    await Promise.all([first.start(), second.start()])
    await ensemble.awaitServing()
    await until(() => ensemble.members.some((member) => member.log().includes('LEADER_AVOIDED')))
    if (failure === 'never answers')
      assert.match(first.log() + second.log(), /was elected, but has not answered/)
    const leader = await ensemble.awaitLeader()
    assert.notEqual(leader, third)
    const survivor = leader === first ? second : first
    // Between Quorate servers, the survivor also misses the write and has to fetch it from server 3.
    const mustFetch = !voters.includes('apache')
    if (mustFetch) await survivor.kill()
    await createAt(third, '/written')

    // Apache ZooKeeper keeps voting for itself, so a quorum that needs its vote cannot elect another server.
    if (third.kind === 'apache') return
    await leader.kill()
    if (mustFetch) await survivor.start()
    await survivor.awaitServing('leader')
    if (mustFetch) await survivor.program.awaitOutput(/HISTORY_FETCHED/)
    else assert.doesNotMatch(survivor.log(), /HISTORY_FETCHED/)
    await third.awaitServing('follower')
    assert.ok(await existsAt(survivor, '/written'))
  })
}

describe('an unreachable quorum port', { concurrency: 2 }, () => {
  for (const each of cases) testCase(each)
  testCase(
    ['never answers', 'quorate', 'quorate', 'quorate'],
    ['quorate.partitions=/tenants/*', 'quorate.partitions.groups=1'],
  )
})
