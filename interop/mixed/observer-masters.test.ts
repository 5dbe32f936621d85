/** Observers of either kind that are served by followers of either kind, and go on to another one when theirs is lost. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { EventType } from '@quorate/protocol/client/watch-event'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import {
  create,
  ephemeral,
  exists,
  longSessionMs,
  openLongSession,
  sync,
} from '../../harness/node-calls.ts'
import { freePorts } from '../../harness/ports.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { eventually } from '../../harness/wait.ts'
import { assertEveryMemberAnswers } from './pinned-load.ts'
import {
  assertCloseThroughApacheSucceeds,
  assertOnlySilentSessionsExpire,
} from './shared-checks.ts'
import { writeSampleTree } from '../interchange/sample-tree.ts'
import { assertEqualTrees, assertNoDigestDiffers } from './equal-trees.ts'
import { type Mix, mixedOptions } from './mixed-options.ts'

/** No more than three Java servers each. */
const mixes: readonly Mix[] = [
  { voters: ['apache', 'apache', 'quorate'], observers: ['quorate', 'apache'] },
  { voters: ['quorate', 'quorate', 'apache'], observers: ['quorate', 'apache'] },
  { voters: ['apache', 'apache', 'apache'], observers: ['quorate'] },
  { voters: ['quorate', 'quorate', 'quorate'], observers: ['apache', 'quorate'] },
]

const timeout = 180_000
const moveTimeoutMs = 60_000

/** All of an ensemble's servers have the same port for observers, each on a machine of its own. */
function peerHosts(id: number): readonly string[] {
  return [`127.0.0.${id}`]
}

/** The ID of the server that the observer reports as its master. */
async function masterOf(observer: EnsembleMember): Promise<number> {
  return Number((await serverMetrics(observer.port)).get('observer_master_id'))
}

for (const { voters, observers } of mixes)
  describe(`${observers.join(', ')} observing at ${voters.join(', ')}, the last voter leading`, () => {
    let ensemble: Ensemble
    let observing: readonly EnsembleMember[]
    before(async () => {
      const [port] = await freePorts(1)
      const configuration = [`observerMasterPort=${port}`]
      ensemble = await Ensemble.start(mixedOptions({ voters, observers, configuration, peerHosts }))
      observing = ensemble.members.slice(voters.length)
    })
    after(() => ensemble.dispose())

    test('every member answers many concurrent clients of every operation', { timeout }, () =>
      assertEveryMemberAnswers(ensemble),
    )

    test('a close through an Apache learner ends a session that has moved', { timeout }, () =>
      assertCloseThroughApacheSucceeds(ensemble),
    )

    test('what is written through any member is the same through all', { timeout }, async () => {
      for (const { port, id } of ensemble.members) {
        const owner = await RawSession.open(port, { timeOut: longSessionMs })
        await writeSampleTree(owner, `/from-${id}`)
        await owner.close()
      }
      const tree = await assertEqualTrees(ensemble)
      assert.ok(tree.length > 200 * ensemble.members.length)
      await assertNoDigestDiffers(ensemble)
    })

    test('sessions move to and from observers with their ephemerals', { timeout }, async () => {
      let session = await openLongSession(observing[0]!)
      await create(session, '/moving', ephemeral)
      const { sessionId, password } = session
      for (const to of [ensemble.member(1), ...observing, ensemble.member(3), observing[0]!]) {
        session = await session.moveTo(to.port)
        assert.equal(session.sessionId, sessionId, `at ${to.name}`)
        assert.ok(await exists(session, '/moving'), `at ${to.name}`)
      }
      await session.close()
      const { port } = observing[0]!
      await assert.rejects(RawSession.open(port, { sessionId, password }), /refused/)
    })

    test(
      'a watch at an observer fires before a sync that follows the write',
      { timeout },
      async () => {
        const writer = await openLongSession(ensemble.member(2))
        for (const { port, id } of observing) {
          const session = await RawSession.open(port, { timeOut: longSessionMs })
          const path = `/watched-${id}`
          assert.equal(await exists(session, path, true), false)
          await create(writer, path)
          await sync(session)
          const event = session.notifications.shift()
          assert.deepEqual([event?.path, event?.type], [path, EventType.nodeCreated])
          await session.close()
        }
        await writer.close()
      },
    )

    test('silent sessions at observers expire, and those that ping do not', { timeout }, () =>
      assertOnlySilentSessionsExpire(ensemble.member(1), observing),
    )

    test(
      'kill -9 of the follower that serves an observer only interrupts it',
      { timeout },
      async () => {
        for (const observer of observing) {
          const session = await openLongSession(observer)
          await create(session, `/before-${observer.id}`)
          session.abandon()
          const master = ensemble.member(await masterOf(observer))
          const leader = await ensemble.awaitLeader()
          await master.kill()
          const what = `another master for ${observer.name}`
          await eventually({ what, timeoutMs: moveTimeoutMs }, async () => {
            const id = await masterOf(observer)
            const isAnother = id >= 1 && id !== master.id
            return isAnother ? observer.state() : undefined
          })
          const again = await session.moveTo(observer.port)
          assert.ok(await exists(again, `/before-${observer.id}`))
          await create(again, `/after-${observer.id}`)
          await again.close()
          // A leader of ours serves observers as well, and its loss is another matter.
          if (master !== leader) assert.equal(await ensemble.awaitLeader(), leader)
          await master.start()
          await ensemble.awaitServing()
        }
        await assertEqualTrees(ensemble)
        await assertNoDigestDiffers(ensemble)
      },
    )

    test('our observers are served by followers, and not by the leader', { timeout }, async () => {
      const leader = await ensemble.awaitLeader()
      for (const observer of observing)
        if (observer.kind === 'quorate') assert.notEqual(await masterOf(observer), leader.id)
    })
  })
