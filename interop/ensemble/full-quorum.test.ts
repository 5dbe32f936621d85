/** When the disks of a quorum are full, those members serve reads; writes are taken again when there is room. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { tryCreate } from '../../harness/node-calls.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { eventually } from '../../harness/wait.ts'

const timeout = 120_000
const diskMb = 32

/** Large values soon use up the space that the log has preallocated. */
const valueOf = (path: string): string => path.padEnd(100_000, '.')

describe('an ensemble of three whose leader and a follower have full disks', () => {
  let ensemble: Ensemble
  let small: readonly EnsembleMember[]
  let disks: readonly SmallDisk[] = []
  /** One client for each of those members, which connects only to it. */
  let clients: readonly ZooKeeper[] = []
  const acknowledged: string[] = []
  const explain = (): string => ensemble.logTails()

  before(async () => {
    ensemble = await Ensemble.create({
      voters: ['quorate', 'quorate', 'quorate'],
      configuration: ['preAllocSize=1024'],
    })
    small = ensemble.members.slice(1)
    disks = small.map((member) => SmallDisk.of(member, diskMb))
    await ensemble.startInOrder([2, 3])
    await ensemble.member(1).awaitServing('follower')
    assert.ok(await tryCreate(ensemble.member(1), '/before', valueOf('/before')))
    acknowledged.push('/before')
    await ensemble.awaitEqualZxids()
  })
  after(async () => {
    await Promise.allSettled(clients.map((zk) => zk.close({ deadlineMs: 1000 })))
    for (const member of ensemble.members) await member.kill()
    for (const disk of disks) disk[Symbol.dispose]()
    await ensemble.dispose()
  })

  test('serves reads and refuses writes at both', { timeout }, async () => {
    for (const disk of disks) assert.throws(() => disk.occupy(diskMb), { code: 'ENOSPC' })
    let triedCount = 0
    await eventually({ what: 'two full disks', timeoutMs: 60_000, explain }, async () => {
      const path = `/n${triedCount++}`
      if (await tryCreate(ensemble.member(1), path, valueOf(path))) acknowledged.push(path)
      return small.every((member) => member.log().includes('DISK_FULL')) || undefined
    })
    await Promise.all(small.map((member) => member.awaitServing('read-only')))
    clients = small.map(({ address }) => new ZooKeeper(address, { readOnly: true }))
    for (const zk of clients) {
      assert.equal(await zk.get('/before'), valueOf('/before'))
      assert.equal(zk.isReadOnly, true)
      await assert.rejects(zk.set('/before', 'refused'), { code: 'NotReadOnly', applied: 'no' })
    }
  })

  test('takes writes again when there is room, and has lost nothing', { timeout }, async () => {
    assert.equal(clients.length, small.length)
    for (const disk of disks) disk.free()
    await eventually({ what: 'three voters', timeoutMs: 60_000, explain }, async () => {
      const states = await Promise.all(ensemble.members.map((member) => member.state()))
      const modes = states.map((state) => state?.mode ?? 'none').toSorted()
      return modes.join() === 'follower,follower,leader' || undefined
    })
    for (const member of small) await member.program.awaitOutput(/DISK_HAS_ROOM/)
    for (const [i, zk] of clients.entries()) {
      const wait = { what: 'a connection that takes writes', timeoutMs: 30_000, explain }
      await eventually(wait, () => (zk.state === 'connected' && !zk.isReadOnly) || undefined)
      const added = `/after-${i}`
      await zk.create(added, valueOf(added))
      acknowledged.push(added)
      for (const path of acknowledged) assert.equal(await zk.get(path), valueOf(path), path)
    }
  })
})
