/** Three members, one of whose stores completes no write, while a heavy writer and a light one share a server. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MemberMachine, MemberWorld } from '../member/member-world.ts'
import { exists, sendSetData, setData } from '../replica-fixture.ts'
import { createAll, HeldStore, numbered } from './held-store.ts'

const session = { timeOut: 40_000 }
/** A flush is due after 17 of these values, and the cache is full after 17 more. */
const value = 'x'.repeat(32_000)
const cacheBytes = 4 << 20
const paths = numbered('/n', 60)

for (const consensus of ['zab', 'raft', 'paxos'] as const) {
  /** `needed` and `spare` are followers. */
  const ensemble = () => {
    const stores = [new HeldStore(), new HeldStore(), new HeldStore()]
    const storeOf = (id: number) => ({ directory: stores[id - 1].directory, cacheBytes })
    const world = new MemberWorld(3, { consensus, storeOf })
    const leader = world.establish()
    createAll(leader.connectedClient(session), ['/light', ...paths])
    const [needed, spare] = world.machines.filter((it) => it !== leader)
    const stall = ({ serverId }: MemberMachine): HeldStore =>
      Object.assign(stores[serverId - 1], { holds: 'write', isHeld: true })
    /** Writes one value after the other. @returns how many were answered at once */
    const writeHeavily = (machine: MemberMachine, options = session) => {
      const client = machine.connectedClient(options)
      const answeredCount = paths.findIndex((path) => {
        sendSetData(client, path, value)
        world.run(10)
        return client.takeReplies().length === 0
      })
      return { client, answeredCount: answeredCount < 0 ? paths.length : answeredCount }
    }
    return { world, members: { leader, needed, spare }, stall, writeHeavily }
  }

  for (const [slow, origin] of [
    ['leader', 'leader'],
    ['leader', 'needed'],
    ['needed', 'leader'],
  ] as const)
    test(`${consensus}: only the heavy writer on the ${origin} member waits for the store of the ${slow} member`, () => {
      const { world, members, stall, writeHeavily } = ensemble()
      members.spare.crash()
      const store = stall(members[slow])
      const light = members[origin].connectedClient(session)
      const { client, answeredCount } = writeHeavily(members[origin])
      assert.ok(answeredCount >= 30 && answeredCount <= 36, `${answeredCount} were answered`)
      for (let i = 0; i < 20; i++) {
        sendSetData(light, '/light', 'y')
        world.run(10)
        assert.deepEqual(light.takeErrors(), [ErrorCode.Ok])
      }
      assert.equal(exists(light, '/n0000').err, ErrorCode.Ok)
      assert.deepEqual(client.takeErrors(), [])

      // The heavy writer is slowed down, but not stopped.
      world.run(2_000)
      assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
      sendSetData(client, paths[0], value)
      sendSetData(client, paths[1], value)
      world.run(10)
      assert.ok(client.takeErrors().length < 2)

      store.release()
      world.run(50)
      assert.notDeepEqual(client.takeErrors(), [])
      assert.equal(writeHeavily(members[origin]).answeredCount, paths.length)
    })

  test(`${consensus}: a heavy writer with a short session is answered before it gives up on its connection`, () => {
    const { world, members, stall, writeHeavily } = ensemble()
    stall(members.leader)
    const { client, answeredCount } = writeHeavily(members.needed, { timeOut: 1_500 })
    assert.ok(answeredCount < paths.length)
    world.run(500)
    assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
  })

  test(`${consensus}: the backlog of a leader ends with its term`, () => {
    const { world, members, stall, writeHeavily } = ensemble()
    stall(members.leader)
    const { client, answeredCount } = writeHeavily(members.needed)
    assert.ok(answeredCount < paths.length)
    members.leader.crash()
    world.establish()
    world.run(50)
    assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
    assert.equal(writeHeavily(members.needed).answeredCount, paths.length)
  })

  test(`${consensus}: nobody waits for the store of a follower that the quorum does not need`, () => {
    const { members, stall, writeHeavily } = ensemble()
    stall(members.spare)
    assert.equal(writeHeavily(members.leader).answeredCount, paths.length)
    assert.equal(setData(members.needed.connectedClient(session), '/light', 'y').err, ErrorCode.Ok)
  })
}
