/** Server 3 is the preferred leader, but the other servers cannot reach its quorum port. Its election port works. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { test } from 'node:test'
import { Ensemble } from '../../harness/ensemble.ts'
import type { KindName } from '../../harness/ensemble-member.ts'
import { eventually } from '../../harness/wait.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { freePorts } from '../../harness/ports.ts'
import { create, isThere, sync } from './node-calls.ts'

const timeout = 180_000
const configuration = ['tickTime=1000', 'initLimit=8']

const cases: readonly (readonly ['refuses connections' | 'never answers', ...KindName[]])[] = [
  ['refuses connections', 'quorate', 'quorate', 'quorate'],
  ['never answers', 'quorate', 'quorate', 'quorate'],
  ['refuses connections', 'apache', 'apache', 'quorate'],
  ['refuses connections', 'quorate', 'quorate', 'apache'],
]

for (const [failure, ...voters] of cases)
  test(`${voters.join(', ')} serve when the last one's port ${failure}`, { timeout }, async (t) => {
    const ensemble = await Ensemble.create({ voters, configuration })
    t.after(() => ensemble.dispose())
    const [first, second, third] = [ensemble.member(1), ensemble.member(2), ensemble.member(3)]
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
    await eventually({ what: 'server 3 to listen', timeoutMs: 60_000 }, () =>
      isListening(third.settings.electionPort),
    )
    await Promise.all([first.start(), second.start()])
    await ensemble.awaitServing()
    assert.ok(ensemble.members.some((member) => member.log().includes('LEADER_AVOIDED')))
    const leader = await ensemble.awaitLeader()
    assert.notEqual(leader, third)
    const survivor = leader === first ? second : first
    // Between Quorate servers, the survivor also misses the write and has to fetch it from server 3.
    const mustFetch = !voters.includes('apache')
    if (mustFetch) await survivor.kill()
    const writer = await RawSession.open(third.port)
    await create(writer, '/written')
    await writer.close()

    // Apache ZooKeeper keeps voting for itself, so a quorum that needs its vote cannot elect another server.
    if (third.kind === 'apache') return
    await leader.kill()
    if (mustFetch) await survivor.start()
    await survivor.awaitServing('leader')
    assert.equal(survivor.log().includes('HISTORY_FETCHED'), mustFetch)
    await third.awaitServing('follower')
    const reader = await RawSession.open(survivor.port)
    await sync(reader)
    assert.ok(await isThere(reader, '/written'))
    await reader.close()
  })

function isListening(port: number): Promise<true | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', () => resolve(undefined))
  })
}
