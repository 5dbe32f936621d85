import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listSnapshots } from '@quorate/log/disk/data-directories'
import type { MemberLedger } from '../../src/persistence/member-ledger.ts'
import { create } from '../replica-fixture.ts'
import { MemberWorld, write } from './member-world.ts'

test('a Zab repair ends only when the member has the proposals in flight, which it may have acknowledged', () => {
  const world = new MemberWorld(3, { engine: { silentLeaderLimit: 0, syncLimit: 20 } })
  const leader = world.establish()
  const [damaged, other] = world.machines.filter((it) => it !== leader)
  write(leader, '/committed', 1)
  const client = leader.connectedClient()
  world.run(300)
  // It still answers pings, which the leader needs before it repairs a damaged voter.
  other.disk.stall(600_000_000)
  const heal = world.block(damaged, leader)
  assert.throws(() => create(client, '/in-flight'), /did not come/)
  const ledger = () => damaged.member['terms'].deployment.ledger as MemberLedger
  const inFlight = ledger().lastZxid
  damaged.crash()
  for (const { path } of listSnapshots(damaged.disk, '/data/version-2'))
    damaged.disk.uninstall(path)
  heal()
  damaged.start()
  // The snapshot's installation and the proposal can share one event, so the state is read when the proposal is logged.
  const loggedInRepair: number[] = []
  const append = ledger().append.bind(ledger())
  ledger().append = (proposal) => {
    if (damaged.member.damage !== undefined) loggedInRepair.push(proposal.zxid)
    append(proposal)
  }
  world.establish([leader, damaged])
  assert.deepEqual([loggedInRepair, damaged.member.damage], [[inFlight], undefined])
})
