/** When the disks of a quorum are full, those members serve reads; writes are taken again when there is room. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { tryCreate } from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { eventually } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'

const timeout = 120_000
const diskMb = 32

/** Large values soon use up the space that the log has preallocated. */
const valueBytes = 100_000
const firstValue = '.'.repeat(valueBytes)

describe('an ensemble of three whose leader and a follower have full disks', () => {
  let ensemble: Ensemble
  let small: readonly EnsembleMember[]
  let disks: readonly SmallDisk[] = []
  /** One client for each of those members, which connects only to it. */
  let clients: readonly ZooKeeper[] = []
  const load = new WriteLoad('/load', { valueBytes, isPlain: true })
  const explain = (): string => ensemble.logTails()

  async function writeInNewSession(): Promise<void> {
    const session = await RawSession.open(ensemble.member(1).port)
    await load.write(session, 1).finally(() => session.abandon())
  }

  before(async () => {
    ensemble = await Ensemble.create({
      voters: ['quorate', 'quorate', 'quorate'],
      configuration: ['preAllocSize=1024'],
    })
    small = ensemble.members.slice(1)
    disks = small.map((member) => SmallDisk.of(member, diskMb))
    await ensemble.startInOrder([2, 3])
    await ensemble.member(1).awaitServing('follower')
    assert.ok(await tryCreate(ensemble.member(1), '/before', firstValue))
    await writeInNewSession()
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
    await eventually({ what: 'two full disks', timeoutMs: 60_000, explain }, async () => {
      // Sessions and writes fail once the disks are full.
      await writeInNewSession().catch(() => {})
      return small.every((member) => member.log().includes('DISK_FULL')) || undefined
    })
    await Promise.all(small.map((member) => member.awaitServing('read-only')))
    clients = small.map(({ address }) => new ZooKeeper(address, { readOnly: true }))
    for (const zk of clients) {
      assert.equal(await zk.get('/before'), firstValue)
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
    for (const zk of clients) {
      const wait = { what: 'a connection that takes writes', timeoutMs: 30_000, explain }
      await eventually(wait, () => (zk.state === 'connected' && !zk.isReadOnly) || undefined)
      // The first write may only repeat one that was already applied.
      await load.write(zk, 2)
      await load.verify(zk)
      assert.equal(await zk.get('/before'), firstValue)
    }
  })
})
