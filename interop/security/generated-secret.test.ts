/** Members with an ordinary zoo.cfg agree on a secret and an administrator, beside Apache ZooKeeper and during an upgrade. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { quorateAt } from '../../harness/earlier-release.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { commitsByVersion } from '../releases/release-table.ts'

const timeout = 400_000

async function passwordFileOf(member: EnsembleMember): Promise<string> {
  await member.program.awaitOutput(/ADMINISTRATOR_READY/)
  return join(member.dataDirectory, 'admin-password')
}

async function assertOnePassword(members: readonly EnsembleMember[]): Promise<void> {
  const files = await Promise.all(members.map(passwordFileOf))
  assert.equal(new Set(files.map((file) => readFileSync(file, 'utf8'))).size, 1)
}

/** Takes a cursor on one member, and reads the next change on another. */
async function assertCursorMoves(from: EnsembleMember, to: EnsembleMember): Promise<void> {
  await using first = new ZooKeeper(from.address)
  await using second = new ZooKeeper(to.address)
  await using opened = first.changes('/app')
  await opened.opened()
  const { cursor } = opened
  await first.set('/app', `from ${from.id} to ${to.id}`)
  await using resumed = second.changes('/app', { from: cursor })
  assert.equal((await resumed.next()).value!.value, `from ${from.id} to ${to.id}`)
}

test(
  'members under a ZooKeeper leader share both, and keep its passwords',
  { timeout },
  async () => {
    await using ensemble = await Ensemble.start({ voters: ['quorate', 'quorate', 'apache'] })
    const one = ensemble.members[0]!
    const two = ensemble.members[1]!
    const leader = ensemble.members[2]!
    assert.equal(await ensemble.awaitLeader(), leader)
    await assertOnePassword([one, two])
    await using zk = new ZooKeeper(one.address)
    await zk.create('/app', '')
    await assertCursorMoves(one, two)
    await assertCursorMoves(two, one)
    await assert.rejects(zk.history('/app'), { code: 'NoAuth' })
    let session = await RawSession.open(one.port)
    for (const { port } of [leader, two]) session = await session.moveTo(port)
    await session.close()
    assert.doesNotMatch(leader.log(), /Unreasonable length/)
  },
)

test(
  'an upgrade from 0.9.0 keeps sessions and streams, and brings an administrator',
  { timeout },
  async () => {
    const earlier = await quorateAt(commitsByVersion['0.9.0'])
    await using ensemble = await Ensemble.start({
      voters: [earlier, earlier, earlier],
      configuration: ['maxSessionTimeout=20000'],
    })
    await using zk = new ZooKeeper(ensemble.connectString, { timeout: 20_000, deadlineMs: 60_000 })
    await zk.create('/app', '')
    await zk.create('/held', '', { ephemeral: true })
    await zk.create('/kept/child', 'value', { createParents: true })
    const sessionId = zk.sessionId!
    await using stream = zk.changes('/kept')
    await stream.opened()
    const restartEach = async (change: (member: EnsembleMember) => void): Promise<void> => {
      for (const member of ensemble.members) {
        await member.stop()
        await zk.set('/kept', `while ${member.id} is down`)
        change(member)
        await member.start()
        await ensemble.awaitServing()
        assert.equal((await stream.next()).value!.value, `while ${member.id} is down`)
        for (const other of ensemble.members.filter((it) => it !== member)) {
          await assertCursorMoves(member, other)
          await assertCursorMoves(other, member)
        }
      }
    }

    await restartEach((member) => member.become('quorate'))
    await assertOnePassword(ensemble.members)
    await zk.delete('/kept/child')
    const undo = ['undo', '/kept/child', '--deleted', '--yes', '--server', ensemble.connectString]
    const refused = await quorate.run(undo)
    assert.notEqual(refused.status, 0)
    assert.match(refused.errors, /admin-password/)
    const file = await passwordFileOf(ensemble.member(2))
    const done = await quorate.run([
      ...undo,
      '--digest-user',
      'admin',
      '--digest-password-file',
      file,
    ])
    assert.equal(done.status, 0, done.errors)
    assert.equal(await zk.get('/kept/child', { read: 'linearizable' }), 'value')

    await restartEach((member) => member.configure('quorate.sessionProtection', 'require'))
    for (const member of ensemble.members) {
      await member.program.awaitOutput(/accepts only secret session passwords/)
      const forged = { sessionId, password: sessionPassword(sessionId) }
      await assert.rejects(RawSession.open(member.port, forged), /the session is refused/)
    }
    assert.equal((await zk.exists('/held'))?.ephemeralOwner, sessionId)
  },
)
