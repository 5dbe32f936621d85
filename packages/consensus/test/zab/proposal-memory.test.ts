/** The memory of proposals is reused, but never while a learner's queue refers to it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { ProposalWindow } from '../../src/parts/log/proposal-window.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'

test('a steady stream of proposals reuses a few buffers, and each stays valid for one iteration after eviction', () => {
  const window = new ProposalWindow(0)
  const buffers = new Set<ArrayBufferLike>()
  let last: Uint8Array | undefined
  for (let zxid = 1; zxid <= 200; zxid++) {
    const { bytes } = window.push(zxid, new Uint8Array(60_000).fill(zxid), 0, 60_000)
    assert.ok(last === undefined || last.every((byte) => byte === zxid - 1))
    last = window.deliverNext().bytes
    window.turnEnded(false)
    buffers.add(bytes.buffer)
  }
  assert.equal(buffers.size, 2)
})

for (const hasObserverMasters of [false, true])
  test(`what is proposed while a learner waits for the state of its ${hasObserverMasters ? 'observer master' : 'leader'} comes unchanged`, () => {
    const membership = membershipOf({ voters: [1, 2, 3], observers: [4] })
    const world = new MemoryEnsemble()
    const options = { commitLogCount: 1, hasObserverMasters }
    const voters = world.addAll([1, 2, 3], membership, options)
    world.serve(voters)
    const leader = world.leader!
    const write = (count: number): void => {
      for (let i = 0; i < count; i++) {
        const zxid = leader.submit(String(i).padEnd(60_000))
        world.runUntil(() => voters.every(({ delivered }) => delivered.at(-1)?.zxid === zxid))
      }
    }
    write(5)
    world.congested.add(4)
    const observer = world.add(4, membership, options)
    observer.start()
    world.runUntil(() => observer.ledger.receiver !== undefined)
    const { connectionCount } = world
    write(40)
    assert.equal(observer.ledger.lastZxid, 0)
    world.congested.clear()
    for (const { id } of voters) world.release(id, 4)
    world.runUntil(() => observer.term !== undefined)
    assert.equal(world.connectionCount, connectionCount, 'it had to come again')
    const { applied } = observer.ledger
    assert.ok(leader.ledger.applied.every(({ bytes }, i) => bytesEqual(bytes, applied[i].bytes)))
  })
