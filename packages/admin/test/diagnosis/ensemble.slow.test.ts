import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { OpCode } from '@quorate/protocol/client/op-code'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { startEnsemble, type TestEnsemble } from '@quorate/testkit'
import { freePorts } from '../../../../harness/ports.ts'
import { eventually } from '../../../../harness/wait.ts'
import { ensembleSchema } from '../../src/v1/contract/ensemble.ts'
import { seriesSchema } from '../../src/v1/contract/series.ts'
import { sessionDetailSchema, sessionPageSchema } from '../../src/v1/contract/sessions.ts'
import { serversSchema } from '../../src/v1/contract/servers.ts'
import { type Timeline, timelineSchema } from '../../src/v1/contract/timeline.ts'
import { administrator, administratorSettings, send, startAdminServer } from '../admin-fixture.ts'
import { endedSession, endSession, fetchUntil, type Served } from './diagnosis-api.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { noBody, untilClosed } from '../../../server/test/server-fixture.ts'

const settings = {
  ...administratorSettings,
  // A longer tick keeps a busy test machine from counting as a stall.
  tickTime: 200,
  'quorate.admin.requestsPerSecond': 0,
  // Whether a session with a short timeout is resumed or released would depend on the speed of the election.
  'quorate.holdConnections': 'false',
}

function inSync(member: Served) {
  return fetchUntil(member, '/v1/ensemble', ensembleSchema, ({ members }) =>
    members.every(({ lag }) => lag === 0),
  )
}

/** No HTTP request is made before the follower is back, so only the leader's own record can show the outage. */
async function assertOutageIsRecorded(ensemble: TestEnsemble): Promise<void> {
  const leader = await ensemble.leader()
  const [lost, other] = ensemble.members.filter((each) => each !== leader)
  await lost.kill()
  const killedAt = Date.now()
  // The expiry of a session shows that the leader has ticked for this long.
  await untilClosed(await RawSession.open(leader.port, { timeOut: 1_200 }))
  // The leader may have noticed the absence only now, and the recorded outage must exceed the error between the members' clocks.
  await delay(200)
  await lost.restart()
  await ensemble.settled()
  for (const member of [leader, other, lost])
    await fetchUntil(member, '/v1/timeline', timelineSchema, ({ roles }) => {
      const seen = roles.filter(({ serverId }) => serverId === lost.id)
      const wasLost = seen.some(({ role, to }) => role === 'unreachable' && to! > killedAt + 600)
      return wasLost && seen.at(-1)?.role === 'follower'
    })
}

function accountOf({ elections }: Timeline): string {
  return JSON.stringify(
    elections.map((each) => [each.serverId, each.cause, each.epoch, each.durationMs]),
  )
}

/** Waits until all members give the same account of the elections. */
async function agreedTimeline(ensemble: TestEnsemble): Promise<Timeline> {
  return await eventually({ what: 'the same timeline', timeoutMs: 30_000 }, async () => {
    const all = await Promise.all(
      ensemble.members.map((member) =>
        fetchUntil(
          member,
          '/v1/timeline',
          timelineSchema,
          ({ members, elections }) =>
            members!.every(({ problem }) => problem === null) &&
            elections.every(({ durationMs }) => durationMs !== null),
        ),
      ),
    )
    return new Set(all.map(accountOf)).size === 1 ? all[0] : undefined
  })
}

describe('/v1/ensemble and /v1/timeline', { timeout: 120_000 }, () => {
  it('shows a standalone server', async () => {
    await using server = await startAdminServer()
    const { engine, hasQuorum, members } = await fetchUntil(server, '/v1/ensemble', ensembleSchema)
    assert.deepEqual([engine, hasQuorum], ['standalone', true])
    assert.deepEqual(
      members.map(({ role, clientAddress }) => [role, clientAddress]),
      [['standalone', server.connectString]],
    )
    const { roles, elections } = await fetchUntil(server, '/v1/timeline', timelineSchema)
    assert.deepEqual([roles.at(-1)?.role, elections], ['standalone', []])
  })

  it('shows an outage at once for a member that is down when the others restart', async () => {
    const autopilot = { ...settings, 'quorate.autopilot': 'true' }
    await using ensemble = await startEnsemble(3, { admin: true, settings: autopilot })
    const zk = await ensemble.client()
    await eventually({ what: 'the records of all members', timeoutMs: 30_000 }, async () => {
      const registry = await zk.get('/zookeeper/cluster/registry').catch(() => '')
      return registry.match(/"hasAgent":true/g)?.length === 3 || undefined
    })
    await zk.close()
    const [lost, ...others] = ensemble.members
    for (const member of ensemble.members) await member.kill()
    await Promise.all(others.map((member) => member.restart()))
    await ensemble.leader()
    for (const member of others) {
      const isAbsent = ({ serverId, role, to }: Timeline['roles'][number]): boolean =>
        serverId === lost.id && role === 'unreachable' && to === null
      const { roles } = await fetchUntil(member, '/v1/timeline', timelineSchema, (timeline) =>
        timeline.roles.some(isAbsent),
      )
      assert.equal(roles.find(isAbsent)!.isBeforeStart, undefined)
    }
  })

  it('shows on every member that weights make one voter a quorum', async () => {
    const weighted = { ...settings, 'group.1': '1:2:3', 'weight.1': 10 }
    await using ensemble = await startEnsemble(3, { admin: true, settings: weighted })
    for (const member of ensemble.members) {
      const { quorumWarnings = [] } = await fetchUntil(
        member,
        '/v1/ensemble',
        ensembleSchema,
        ({ failureTolerance }) => failureTolerance === 0,
      )
      assert.match(quorumWarnings.join(), /server 1 .* is a quorum by itself/)
    }
  })

  for (const consensus of ['zab', 'raft', 'paxos'] as const) {
    it(`gives one account of a transfer, a kill and a restart on every member, with ${consensus}`, async () => {
      const slow = { ...settings, tickTime: 2_000 }
      await using ensemble = await startEnsemble(3, { admin: true, consensus, settings: slow })
      const startedAtMs = performance.now()
      const first = await ensemble.leader()
      const transfer = { method: 'POST', headers: administrator, body: {} }
      assert.equal((await send(`${first.adminUrl}/v1/leader/transfer`, transfer)).status, 200)
      await ensemble.settled()
      const { elections, roles } = await agreedTimeline(ensemble)
      assert.equal(
        elections.findLast((each) => each.serverId === undefined)?.cause,
        'LEADER_HANDED_OVER',
      )
      assert.deepEqual(
        roles.filter((each) => each.role === 'unreachable' && !each.isBeforeStart),
        [],
      )

      const second = await ensemble.leader()
      await second.kill()
      await ensemble.leader()
      const uptimeMsMin = Math.floor(performance.now() - startedAtMs)
      const { servers } = await fetchUntil(first, '/v1/servers', serversSchema)
      assert.ok(servers[first.id - 1].profile!.uptimeMs >= uptimeMsMin)
      await fetchUntil(
        first,
        '/v1/timeline',
        timelineSchema,
        ({ members }) => members![second.id - 1].problem !== null,
      )

      for (const member of ensemble.members.filter((each) => each !== second))
        await fetchUntil(
          member,
          '/v1/ensemble',
          ensembleSchema,
          ({ health, failureTolerance, members }) =>
            health === 'degraded' &&
            failureTolerance === 0 &&
            members[second.id - 1].role === 'unreachable',
        )

      await second.restart()
      await ensemble.settled()
      const after = await agreedTimeline(ensemble)
      const last = after.elections.findLast((each) => each.serverId === undefined)!
      assert.equal(last.previousLeaderId, second.id)
      assert.ok(last.startedAt < after.members![second.id - 1].startedAt!)
    })

    it(`shows an outage that nobody watched, and a follower's view of a leader's death, with ${consensus}`, async () => {
      await using ensemble = await startEnsemble(3, { admin: true, consensus, settings })
      await assertOutageIsRecorded(ensemble)
      const leader = await ensemble.leader()
      const [follower, other] = ensemble.members.filter((each) => each !== leader)
      const { leaderId, engine, members } = await inSync(follower)
      assert.deepEqual([leaderId, engine], [leader.id, consensus])
      assert.deepEqual(
        members.map(({ role }) => role),
        ensemble.members.map(({ mode }) => mode),
      )
      await inSync(leader)

      const { sessionId } = await RawSession.open(other.port, { timeOut: 60_000 })
      assert.equal((await endSession(follower, sessionId)).status, 204)
      for (const member of ensemble.members)
        assert.equal((await endedSession(member, sessionId)).end?.cause, 'ended-by-administrator')

      const session = await RawSession.open(follower.port, { timeOut: 1_000 })
      await leader.kill()
      const { elections, roles } = await fetchUntil(
        follower,
        '/v1/timeline',
        timelineSchema,
        (each) =>
          each.elections.at(-1)?.previousLeaderId === leader.id &&
          each.elections.every(({ durationMs }) => durationMs !== null) &&
          each.roles.findLast(({ serverId }) => serverId === leader.id)?.role === 'unreachable',
      )
      const election = elections.at(-1)!
      assert.equal(elections[0].cause, 'STARTUP')
      assert.match(election.cause, /^(LEADER_LOST|LEADER_SILENT|ELECTION_STARTED)$/)
      assert.equal(election.leaderId, (await ensemble.leader()).id)
      assert.ok(election.epoch! > election.previousEpoch!)
      assert.ok(
        roles.some((each) => each.serverId === leader.id && each.role === 'leader' && each.to),
      )

      const { end } = await endedSession(follower, session.sessionId)
      assert.equal(
        end?.cause,
        follower.mode === 'leader' ? 'not-resumed' : 'disconnected-by-server',
      )
      assert.equal(end.elections.at(-1)?.epoch, election.epoch)

      await other.kill()
      const alone = await fetchUntil(
        follower,
        '/v1/ensemble',
        ensembleSchema,
        (each) => !each.hasQuorum,
      )
      assert.ok(alone.members.every(({ lag }) => lag === null))
      assert.equal(alone.members.find(({ isSelf }) => isSelf)?.role, 'looking')
    })
  }

  it('explains each session on every member, and records a reconfiguration', async () => {
    await using ensemble = await startEnsemble(3, {
      admin: true,
      settings: { ...settings, tickTime: 400, reconfigEnabled: 'true', skipACL: 'yes' },
    })
    const leader = await ensemble.leader()
    const [holder, other] = ensemble.members.filter((each) => each !== leader)
    const open = (timeOut: number) => RawSession.open(holder.port, { timeOut })
    const silent = await open(800)
    const lost = await open(800)
    const moved = await open(60_000)
    lost.abandon()
    moved.abandon()
    const resumed = await RawSession.open(other.port, moved)

    const endsOn = (member: Served) =>
      Promise.all([silent, lost].map(({ sessionId }) => endedSession(member, sessionId)))
    for (const member of ensemble.members) await endsOn(member)
    const account = await endsOn(holder)
    assert.deepEqual(
      account.map(({ serverId, end }) => [serverId, end?.cause, end?.askServerId]),
      [
        [holder.id, 'client-silent', null],
        [holder.id, 'connection-lost', null],
      ],
    )
    for (const member of [leader, other]) assert.deepEqual(await endsOn(member), account)
    resumed.send(OpCode.closeSession, noBody, undefined)
    for (const member of ensemble.members)
      assert.equal((await endedSession(member, moved.sessionId)).state, 'closed')

    // It must outlast the detection of the partition. A reconnect cannot bring its expiry forward, so the test then waits for the rest.
    const missed = await open(15_000)
    await ensemble.partition([holder], [leader, other])
    await untilClosed(missed)
    const credentials = { sessionId: missed.sessionId, password: missed.password }
    await RawSession.open(other.port, { ...credentials, timeOut: 200 })
    await endedSession(other, missed.sessionId)
    await ensemble.heal()
    await ensemble.settled()
    const path = `/v1/sessions/${formatSessionId(missed.sessionId)}`
    const { serverId, end } = await fetchUntil(
      holder,
      path,
      sessionDetailSchema,
      (each) => each.end !== null && each.unaskedServerIds?.length === 0,
    )
    assert.equal(serverId, other.id)
    assert.match(end!.cause, /^(client-silent|disconnected-by-server)$/)

    const [quorum, election, port] = await freePorts(3)
    const client = await RawSession.open(leader.port)
    const line = `server.4=127.0.0.1:${quorum}:${election}:observer;127.0.0.1:${port}`
    assert.equal(await client.reconfigure(line), 0)
    const { membershipChanges } = await fetchUntil(
      other,
      '/v1/timeline',
      timelineSchema,
      (each) => each.membershipChanges.length > 0,
    )
    assert.deepEqual(
      membershipChanges.map(({ added, removed, changed }) => [added, removed, changed]),
      [[[4], [], []]],
    )
  })

  it('shows the roles, load and sessions of members whose lines have no client port', async () => {
    await using ensemble = await startEnsemble(3, {
      admin: true,
      tls: true,
      settings: { ...settings, localSessionsEnabled: 'true' },
    })
    const leader = await ensemble.leader()
    const [follower, other] = ensemble.members.filter((each) => each !== leader)
    const asker = { adminUrl: follower.adminUrl, headers: administrator }
    assert.equal((await inSync(asker)).members[other.id - 1].role, 'follower')

    const zk = await other.client()
    await zk.set('/', 'value')
    const id = formatSessionId(zk.sessionId!)
    const series = '/v1/series?scope=ensemble'
    const { samples } = await fetchUntil(asker, series, seriesSchema, (each) =>
      each.samples.some(({ writesPerSecond }) => writesPerSecond > 0),
    )
    assert.ok(samples.some(({ latencyP99Ms }) => latencyP99Ms !== null))
    const own = await fetchUntil(asker, '/v1/series', seriesSchema)
    assert.ok(own.samples.every(({ writesPerSecond }) => writesPerSecond === 0))

    const { sessions, total } = await fetchUntil(
      asker,
      '/v1/sessions',
      sessionPageSchema,
      (page) => page.unaskedServerIds?.length === 0,
    )
    assert.deepEqual(
      [total, sessions.map((each) => [each.id, each.serverId, each.isLocal, each.watchCount])],
      [1, [[id, other.id, true, 0]]],
    )
    assert.equal((await endSession(follower, zk.sessionId!)).status, 204)

    await other.kill()
    const { members } = await fetchUntil(
      asker,
      series,
      seriesSchema,
      (each) => each.members![other.id - 1].problem === 'unreachable',
    )
    assert.equal(members![other.id - 1].load, null)
    await fetchUntil(
      asker,
      '/v1/sessions',
      sessionPageSchema,
      (page) => String(page.unaskedServerIds) === String(other.id),
    )
    await fetchUntil(asker, '/v1/ensemble', ensembleSchema, (each) => {
      const { role, zxid, problem } = each.members[other.id - 1]
      return role === 'unknown' && zxid === null && /no client port/.test(problem ?? '')
    })
  })
})
