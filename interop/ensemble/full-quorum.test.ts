/** When the disks of a quorum are full, those members serve reads; writes are taken again when there is room. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { CreateMode, createRequest, OpCode, openAcl } from '@quorate/protocol'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { eventually } from '../../harness/wait.ts'
import { RawSession } from '../../harness/raw-session.ts'

const timeout = 120_000
const diskBytes = 32 * 1_048_576

const fillerOf = ({ dataDirectory }: EnsembleMember): string => join(dataDirectory, 'filler')
/** Large, so that the room which a log has taken in advance is soon used up. */
const valueOf = (path: string): string => path.padEnd(100_000, '.')

/** Whether the node was acknowledged. */
async function create(port: number, path: string): Promise<boolean> {
  let session: RawSession | undefined
  try {
    session = await RawSession.open(port)
    const data = Buffer.from(valueOf(path))
    const request = { path, data, acl: openAcl, flags: CreateMode.persistent }
    return (await session.call(OpCode.create, createRequest, request)).err === 0
  } catch {
    return false
  } finally {
    session?.abandon()
  }
}

describe('an ensemble of three whose leader and a follower have full disks', () => {
  let ensemble: Ensemble
  const small: EnsembleMember[] = []
  /** One at each of them, which never goes elsewhere. */
  let clients: readonly ZooKeeper[] = []
  const acknowledged: string[] = []
  const explain = (): string =>
    ensemble.members.map((member) => `${member.name}:\n${member.log()}`).join('\n')

  before(async () => {
    ensemble = await Ensemble.create({
      voters: ['quorate', 'quorate', 'quorate'],
      configuration: ['preAllocSize=1024'],
    })
    for (const member of ensemble.members.slice(1)) {
      const { dataDirectory, id } = member
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskBytes}`, 'tmpfs', dataDirectory])
      small.push(member)
      writeFileSync(join(dataDirectory, 'myid'), `${id}\n`)
    }
    await Promise.all(small.map((member) => member.start()))
    await ensemble.awaitLeader()
    await ensemble.member(1).start()
    await ensemble.member(1).awaitServing('follower')
    assert.ok(await create(ensemble.member(1).port, '/before'))
    acknowledged.push('/before')
    await ensemble.awaitEqualZxids()
  })
  after(async () => {
    await Promise.allSettled(clients.map((zk) => zk.close({ deadlineMs: 1000 })))
    for (const member of ensemble.members) await member.kill()
    for (const { dataDirectory } of small) execFileSync('umount', [dataDirectory])
    await ensemble.dispose()
  })

  test('serves reads and refuses writes at both', { timeout }, async () => {
    for (const member of small)
      assert.throws(() => writeFileSync(fillerOf(member), new Uint8Array(diskBytes)), {
        code: 'ENOSPC',
      })
    let triedCount = 0
    await eventually({ what: 'two full disks', timeoutMs: 60_000, explain }, async () => {
      const path = `/n${triedCount++}`
      if (await create(ensemble.member(1).port, path)) acknowledged.push(path)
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
    for (const member of small) rmSync(fillerOf(member))
    await eventually({ what: 'three voters', timeoutMs: 60_000, explain }, async () => {
      const states = await Promise.all(ensemble.members.map((member) => member.state()))
      const modes = states.map((state) => state?.mode ?? 'none').toSorted()
      return modes.join() === 'follower,follower,leader' || undefined
    })
    for (const member of small) assert.match(member.log(), /DISK_HAS_ROOM/)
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
