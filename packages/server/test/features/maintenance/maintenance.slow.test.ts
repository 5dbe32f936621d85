/** Transfers and drains with real sockets. `rolling-restart.slow.test.ts` covers every engine and mode. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, it } from 'node:test'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { until } from '../../../../../harness/wait.ts'
import {
  startEnsemble,
  type InProcessEnsemble,
  threeVoters,
} from '../../../../../harness/in-process-ensemble.ts'
import { startStandalone, untilClosed } from '../../server-fixture.ts'

/** A stall of the test process must not cause an election, and no stop may end because of its deadline. */
const patient =
  'tickTime=2000\nquorate.silentLeaderLimit=30\nquorate.drainTimeout=600000\nminSessionTimeout=600000\nmaxSessionTimeout=600000'

const state = (from: number) => `?quorate/1 {"from":${from},"question":{"type":"state"}}\n`

function maintenanceOf(ensemble: InProcessEnsemble, id: number) {
  return ensemble.server(id).parts!.views.maintenance
}

describe('maintenance', { timeout: 60_000, concurrency: true }, () => {
  it('transfers the leadership through any member, and says why a target cannot lead', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t, patient, [
      ...threeVoters,
      'observer',
    ])
    const third = 6 - leader - follower
    const transfer = (to?: number) => maintenanceOf(ensemble, 4).transferLeadership({ to })
    const refused = (to: number, message: RegExp) =>
      assert.rejects(transfer(to), { code: 'TRANSFER_REFUSED', message })

    assert.deepEqual(await transfer(leader), { from: leader, to: leader, durationMs: 0 })
    await refused(4, /Server 4 \(127\.0\.0\.1.*\) cannot lead: it is an observer/)
    await refused(9, /not a member\. The voters are 1 \(127.+, 2 .+, 3 /)
    await maintenanceOf(ensemble, third).drain()
    await refused(third, /it is draining/)
    const { from, to } = await transfer()
    assert.deepEqual([from, to, await ensemble.leader()], [leader, follower, follower])

    await ensemble.stop(third)
    await until(() => ensemble.server(to).parts!.core.inspection.health.failureTolerance === 0)
    await refused(third, /it is not connected/)
    await ensemble.stop(leader)
    await until(() => ensemble.server(4).mode === undefined)
    await assert.rejects(transfer(), { code: 'NO_LEADER' })
  })

  it('counts weights in the failure tolerance and before a drain', async (t) => {
    const { ensemble, leader } = await startEnsemble(t, `${patient}\ngroup.1=1:2:3\nweight.1=10`)
    const { health } = ensemble.server(leader).parts!.core.inspection
    await until(() => ensemble.ids.every((id) => ensemble.server(id).mode !== undefined))
    await until(() => health.failureTolerance === 0)
    assert.match(await fourLetterWord(ensemble.port(leader), 'srvr'), /^Failure tolerance: 0$/m)
    await assert.rejects(maintenanceOf(ensemble, 1).drain(), {
      code: 'DRAIN_UNSAFE',
      message: /weights and groups make this server part of every quorum/,
    })
    for (const id of [2, 3]) assert.equal((await maintenanceOf(ensemble, id).drain()).warning, null)
  })

  it('drains a leader, protects the quorum, and undoes the drain', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t, patient)
    const own = maintenanceOf(ensemble, leader)
    const client = await ensemble.client(leader)

    assert.equal((await own.drain()).state, 'draining')
    await until(() => own.status.state === 'drained')
    assert.deepEqual(own.status, { state: 'drained', clientCount: 0, ledGroups: [], warning: null })
    await untilClosed(client)
    const next = await ensemble.leader()
    assert.notEqual(next, leader)
    assert.match(await fourLetterWord(ensemble.port(leader), 'srvr'), /^Not ready: DRAINING$/m)
    await assert.rejects(ensemble.client(leader))
    const message = new RegExp(
      `the ensemble loses its quorum: server ${leader} \\(127.+\\) is draining`,
    )
    for (const id of [follower, 6 - leader - follower])
      await assert.rejects(maintenanceOf(ensemble, id).drain(), { code: 'DRAIN_UNSAFE', message })

    // With two forced drains, a server that drains has nobody to hand over to until one of them is undone.
    const other = 6 - leader - next
    assert.match((await maintenanceOf(ensemble, other).drain({ force: true })).warning!, message)
    await maintenanceOf(ensemble, next).drain({ force: true })
    await until(() => maintenanceOf(ensemble, next).status.ledGroups.length > 0)
    assert.equal(own.undoDrain().state, 'active')
    await until(() => ensemble.server(leader).mode === 'leader')
    await client.moveTo(ensemble.port(leader))
  })

  it('does not begin a drain that was undone during its check', async (t) => {
    const { ensemble, follower } = await startEnsemble(t, patient)
    const maintenance = maintenanceOf(ensemble, follower)
    const drain = maintenance.drain()
    maintenance.undoDrain()
    assert.equal((await drain).state, 'active')
  })

  it('lets at most one of two simultaneous drains begin', async (t) => {
    const { ensemble } = await startEnsemble(t, patient)
    const drains = await Promise.allSettled([1, 2].map((id) => maintenanceOf(ensemble, id).drain()))
    assert.ok(drains.some(({ status }) => status === 'rejected'))
  })

  it('does not wait for the deadline when all members stop at once', async (t) => {
    const { ensemble } = await startEnsemble(t, patient)
    const clients = await Promise.all(ensemble.ids.map((id) => ensemble.client(id)))
    await Promise.all(
      ensemble.ids.map(async (id) => {
        await maintenanceOf(ensemble, id).drainForStop()
        assert.throws(() => maintenanceOf(ensemble, id).undoDrain(), { code: 'SERVER_STOPPING' })
        await ensemble.stop(id)
      }),
    )
    await Promise.all(clients.map(untilClosed))
  })

  it('does not wait for the deadline without a quorum, although a write is unanswered', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t, patient)
    const client = await ensemble.client(follower)
    await Promise.all([leader, 6 - leader - follower].map((id) => ensemble.stop(id)))
    await until(() => ensemble.server(follower).mode === undefined)
    client.sendCreate('/unanswered')
    const maintenance = maintenanceOf(ensemble, follower)
    await assert.rejects(maintenance.drain(), { code: 'DRAIN_UNSAFE', message: /has no leader/ })
    await maintenance.drainForStop()
  })

  it('answers only the well-formed questions of members', async (t) => {
    const { ensemble, follower } = await startEnsemble(t, patient)
    const ask = async (question: string): Promise<string> => {
      const socket = connect(ensemble.peerPorts(follower).quorum, '127.0.0.1')
      await once(socket, 'connect')
      socket.write(question)
      return await text(socket)
    }
    assert.equal(await ask(state(1)), '{"isDraining":false}')
    const unanswered = [
      state(9),
      state(9).replace('"state"', '"state","prefers":"secret"'),
      state(1).replace('/1', '/2'),
      state(1).replace('state', 'unknown'),
      state(1).replace('"state"', '"transfer","to":"2"'),
      '?quorate/1 null\n',
      `?${'x'.repeat(2_000)}`,
    ]
    for (const question of unanswered) assert.equal(await ask(question), '', question)
  })

  it('drains a standalone server only with force, and answers what it has accepted', async (t) => {
    const { server } = await startStandalone(t, patient)
    const { core, views } = server.parts
    const { maintenance } = views
    const { inspection } = core
    await assert.rejects(maintenance.transferLeadership(), { code: 'TRANSFER_UNSUPPORTED' })
    await assert.rejects(maintenance.drain(), { code: 'DRAIN_UNSAFE', message: /standalone/ })
    const client = await RawSession.open(server.port)
    const before = inspection.view().nodeCount
    for (let i = 0; i < 100; i++) client.sendCreate(`/${i}`)
    await client.reply()

    await maintenance.drain({ force: true })
    let answeredCount = 1
    await assert.rejects(async () => {
      for (; ; answeredCount++) {
        await client.reply()
        client.sendCreate(`/more-${answeredCount}`)
      }
    }, /closed/)
    assert.equal(inspection.view().nodeCount - before, answeredCount)
    await until(() => maintenance.status.state === 'drained')
  })
})
