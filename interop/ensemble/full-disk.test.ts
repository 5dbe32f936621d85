/** A member with a full disk keeps serving as an observer, and becomes a voter again when there is space. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import {
  dataLength,
  ephemeral,
  openLongSession,
  reconnect,
  tryCreate,
} from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { eventually, until } from '../../harness/wait.ts'

const timeout = 120_000
const diskMb = 32
const data = 'x'.repeat(100_000)

for (const others of ['quorate', 'apache'] as const) {
  describe(`an ensemble of three, two of them ${others}'s, whose leader has a small disk`, () => {
    let ensemble: Ensemble
    let small: EnsembleMember
    let disk: SmallDisk
    /** This session only connects to the member with the small disk. */
    let session: RawSession
    const written: string[] = []
    before(async () => {
      ensemble = await Ensemble.create({
        voters: [others, others, 'quorate'],
        configuration: ['preAllocSize=1024'],
      })
      small = ensemble.member(3)
      disk = SmallDisk.of(small, diskMb)
      await ensemble.startInOrder([2, 3])
    })
    after(async () => {
      for (const member of ensemble.members) await member.kill()
      disk[Symbol.dispose]()
      await ensemble.dispose()
    })

    async function resumeSession(): Promise<void> {
      const { sessionId } = session
      session = await reconnect(session, small)
      assert.equal(session.sessionId, sessionId)
    }

    test('goes on under another leader when that disk is full', { timeout }, async () => {
      assert.equal((await ensemble.awaitLeader()).id, 3)
      session = await openLongSession(small)
      assert.equal((await session.create('/ephemeral', data, ephemeral)).err, 0)
      disk.occupy(diskMb - 6)
      const wait = { what: 'another leader', timeoutMs: 60_000, explain: () => small.log() }
      await eventually(wait, async () => {
        const path = `/n${written.length}`
        if (await tryCreate(ensemble.member(1), path, data)) written.push(path)
        const leader = await ensemble.leader()
        return leader !== undefined && leader.id !== 3 ? leader : undefined
      })
      await small.program.awaitOutput(/DISK_FULL/)
      // An Apache follower refuses connections for a moment after its leader has started to serve.
      await ensemble.member(1).awaitServing()
      assert.ok(await tryCreate(ensemble.member(1), '/without', data))
    })

    test('its clients go on at that server, with their sessions', { timeout }, async () => {
      await small.awaitServing('observer')
      await small.program.awaitOutput(/SERVING_WITHOUT_DISK/)
      assert.equal(await small.growthOf('serving_without_disk'), 1)
      await resumeSession()
      assert.equal(await dataLength(session, '/ephemeral'), data.length)
      assert.equal(await dataLength(session, '/without'), data.length)
      const watched = { path: '/through', watch: true }
      const { err } = await session.call(OpCode.exists, pathWatchRequest, watched)
      assert.equal(err, ErrorCode.NoNode)
      assert.equal((await session.create('/through', data)).err, 0)
      assert.deepEqual(
        session.notifications.map(({ path }) => path),
        ['/through'],
      )
      assert.equal(await dataLength(session, '/through'), data.length)
    })

    test('it does not count towards a quorum', { timeout }, async () => {
      await ensemble.member(1).kill()
      await until(async () => (await ensemble.leader()) === undefined, { timeoutMs: 30_000 })
      assert.equal(await tryCreate(ensemble.member(2), '/lost', data), false)
      await ensemble.member(1).start()
      await ensemble.awaitLeader()
      await small.awaitServing('observer')
    })

    test('takes it back when there is room, with all that was written', { timeout }, async () => {
      disk.free()
      await small.awaitServing('follower')
      assert.ok(small.isRunning)
      await small.program.awaitOutput(/DISK_HAS_ROOM/)
      await resumeSession()
      for (const path of [...written, '/without', '/through', '/ephemeral'])
        assert.equal(await dataLength(session, path), data.length, path)
      assert.equal(await dataLength(session, '/lost'), undefined)
    })
  })
}
