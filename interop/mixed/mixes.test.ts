/** Apache's servers and ours in one ensemble: each mix, each kind leading, observers of either kind. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  getEphemeralsRequest,
  getEphemeralsResponse,
} from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { fourLetterWord, serverMetrics } from '../../harness/four-letter-words.ts'
import {
  create,
  ephemeral,
  exists,
  longSessionMs,
  openLongSession,
  sync,
} from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { eventually } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'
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
  { voters: ['apache', 'apache', 'quorate'], observers: ['apache'] },
  { voters: ['quorate', 'apache', 'apache'], observers: ['quorate'] },
  { voters: ['apache', 'quorate', 'quorate'], observers: ['apache', 'quorate'] },
  { voters: ['quorate', 'quorate', 'apache'], observers: ['apache', 'quorate'] },
]

const timeout = 120_000

function pairs(members: readonly EnsembleMember[]): readonly (readonly EnsembleMember[])[] {
  return members.flatMap((from) => members.filter((to) => to !== from).map((to) => [from, to]))
}

/** The lines in which our members say how long they had no leader, and why they closed connections. */
function leaderChangesLogged(members: readonly EnsembleMember[]): string {
  const relevant = /LEADER_LOST|SYNCHRONISING|TERM_STARTED|CONNECTIONS_RELEASED/
  return members
    .flatMap((member) =>
      member
        .log()
        .split('\n')
        .filter((line) => relevant.test(line))
        .map((line) => `${member.name}: ${line}`),
    )
    .join('\n')
}

interface Status {
  readonly metrics: ReadonlyMap<string, string>
  /** The keys of `conf`, in order. */
  readonly settings: readonly string[]
  readonly srvr: string
}

async function statusOf(port: number): Promise<Status> {
  const [metrics, conf, srvr] = await Promise.all([
    serverMetrics(port),
    fourLetterWord(port, 'conf'),
    fourLetterWord(port, 'srvr'),
  ])
  const names = conf.split('\n').map((line) => line.replace(/[=:].*$/, ''))
  return { metrics, settings: names, srvr }
}

const metricsByRole = {
  follower: { server_state: 'follower', peer_state: 'following - broadcast', quorum_size: '3' },
  observer: { server_state: 'observer', peer_state: 'observing - broadcast' },
}

function leaderMetrics(observerCount: number): Readonly<Record<string, string>> {
  return {
    server_state: 'leader',
    peer_state: 'leading - broadcast',
    quorum_size: '3',
    learners: String(2 + observerCount),
    synced_followers: '2',
    synced_non_voting_followers: '0',
    synced_observers: String(observerCount),
    pending_syncs: '0',
  }
}

for (const { voters, observers } of mixes)
  describe(`${voters.join(', ')} with ${observers.join(', ')} observing, the last voter leading`, () => {
    let ensemble: Ensemble
    before(async () => {
      ensemble = await Ensemble.start(mixedOptions({ voters, observers }))
    })
    after(() => ensemble.dispose())

    test('everybody has its role', { timeout }, async () => {
      const states = await Promise.all(ensemble.members.map((member) => member.state()))
      assert.deepEqual(
        states.map((state) => state?.mode),
        ['follower', 'follower', 'leader', ...observers.map(() => 'observer')],
      )
    })

    test('four-letter words of both kinds describe the ensemble alike', { timeout }, async () => {
      const shown = await Promise.all(ensemble.members.map(({ port }) => statusOf(port)))
      for (const [i, { metrics, settings, srvr }] of shown.entries()) {
        const role =
          i >= voters.length ? 'observer' : i === voters.length - 1 ? 'leader' : 'follower'
        const { name } = ensemble.members[i]!
        const expected = role === 'leader' ? leaderMetrics(observers.length) : metricsByRole[role]
        for (const [metric, value] of Object.entries(expected))
          assert.equal(metrics.get(metric), value, `${metric} of ${name}`)
        assert.deepEqual(settings, shown[0]!.settings, `the names in conf of ${name}`)
        const isLeader = role === 'leader'
        assert.equal(/^Proposal sizes last\/min\/max: /m.test(srvr), isLeader, `srvr of ${name}`)
        assert.equal(metrics.has('leader_uptime'), isLeader, name)
        assert.equal(metrics.has('last_proposal_size'), isLeader, name)
      }
    })

    test('every member answers many concurrent clients of every operation', { timeout }, () =>
      assertEveryMemberAnswers(ensemble),
    )

    test('a close through an Apache learner ends a session that has moved', { timeout }, () =>
      assertCloseThroughApacheSucceeds(ensemble),
    )

    test('what is written through any member is the same through all', { timeout }, async () => {
      const owners = await Promise.all(
        ensemble.members.map(async ({ port, id }) => {
          const owner = await RawSession.open(port, { timeOut: longSessionMs })
          await writeSampleTree(owner, `/from-${id}`)
          return owner
        }),
      )
      const tree = await assertEqualTrees(ensemble)
      assert.ok(tree.length > 250 * ensemble.members.length)
      await Promise.all(owners.map((owner) => owner.close()))
      await assertEqualTrees(ensemble)
      await assertNoDigestDiffers(ensemble)
    })

    test('a session moves between all members with its ephemerals', { timeout }, async () => {
      let session = await openLongSession(ensemble.member(1))
      await create(session, '/moving', ephemeral)
      const { sessionId, password } = session
      for (const [, to] of pairs(ensemble.members)) {
        session = await session.moveTo(to!.port)
        assert.equal(session.sessionId, sessionId, `at ${to!.name}`)
        const { ephemerals } = await session.ask(
          OpCode.getEphemerals,
          getEphemeralsRequest,
          { prefixPath: '/' },
          getEphemeralsResponse,
        )
        assert.deepEqual(ephemerals, ['/moving'], `at ${to!.name}`)
      }
      await session.close()
      // An Apache member that has not applied the close yet accepts the session, and then disconnects without a reply.
      const other = await RawSession.open(ensemble.member(2).port)
      await sync(other)
      await assert.rejects(
        RawSession.open(ensemble.member(2).port, { sessionId, password }),
        /refused/,
      )
      await other.close()
    })

    test('a watch at one member fires for a write at another', { timeout }, async () => {
      const sessions = await Promise.all(ensemble.members.map(openLongSession))
      for (const [i, writer] of sessions.entries()) {
        const path = `/watched-${i}`
        for (const session of sessions) assert.equal(await exists(session, path, true), false)
        await create(writer, path)
        for (const [at, session] of sessions.entries()) {
          await sync(session)
          // An Apache leader can answer its own client's sync before it has applied a committed write.
          const event =
            ensemble.members[at]!.kind === 'apache'
              ? await eventually({ what: `the event of ${path}`, timeoutMs: 10_000 }, async () =>
                  session.notifications.shift(),
                )
              : session.notifications.shift()
          assert.deepEqual([event?.path, event?.type], [path, EventType.nodeCreated])
        }
      }
      for (const session of sessions) await session.close()
    })

    test('silent sessions expire in time, and those that ping do not', { timeout }, () =>
      assertOnlySilentSessionsExpire(ensemble.member(1), ensemble.members),
    )

    test(
      'kill -9 of the leader loses no write, and closes every connection',
      { timeout },
      async () => {
        const { members } = ensemble
        const loads = members.map(({ id }) => new WriteLoad(`/writer-${id}`))
        await ensemble.killInTurn({
          killCount: 2,
          roles: ['leader'],
          async beforeKill(leader, round) {
            // The mixes together kill leaders of either kind. The election decides which kind leads next.
            if (round === 0) assert.equal(leader.kind, voters.at(-1))
            for (const [i, load] of loads.entries()) load.start(await openLongSession(members[i]!))
            await Promise.all(loads.map((load) => load.awaitProgress(50)))
          },
          async whileDown() {
            const next = await ensemble.awaitLeader()
            await ensemble.awaitServing()
            assert.deepEqual(
              await Promise.all(loads.map((load) => load.stop())),
              members.map(() => 'closed'),
              `which members closed their connections\n${leaderChangesLogged(members)}`,
            )
            await using reader = await RawSession.open(next.port)
            for (const load of loads) await load.verify(reader)
          },
          afterRestart: () => assertEqualTrees(ensemble),
        })
        await assertNoDigestDiffers(ensemble)
      },
    )
  })
