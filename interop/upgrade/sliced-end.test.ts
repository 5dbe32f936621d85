/** A rolling upgrade while 0.7.0 ends a session in slices (ADR 70). `INTEROP_SLICED_END` has modes of `ModeServers`, separated by spaces. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { OpCode } from '@quorate/protocol/client/op-code'
import { PartitionOperator } from '../../bench/partitions/partition-operator.ts'
import { quorateAt } from '../../harness/earlier-release.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import type { Ensemble } from '../../harness/ensemble.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { until } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import { ModeServers } from '../mode-servers.ts'

const modes = process.env['INTEROP_SLICED_END'] ?? 'zab raft paxos,rocksdb zab,partitions'
const parent = '/tenants/routes'
/** A slice has at most half of `jute.maxbuffer`, and so one of these nodes. At 20 ms per fsync, all slices take over three minutes. */
const paths = Array.from({ length: 10_000 }, (_, at) => `${parent}/${at}`.padEnd(2_100, 'x'))
const settings = ['jute.maxbuffer=8192', 'quorate.partitions.balanceIntervalMs=3600000']

/** The number of the session's nodes that the member has. */
async function remainingAt(servers: ModeServers, member: EnsembleMember): Promise<number> {
  await using zk = servers.connect({}, member.address)
  await zk.sync(parent)
  return (await zk.exists(parent))!.numChildren
}

async function awaitSlice(servers: ModeServers, member: EnsembleMember): Promise<void> {
  const before = await remainingAt(servers, member)
  await until(async () => {
    const remaining = await remainingAt(servers, member)
    assert.ok(remaining > 0, `the end is in progress on ${member.name}`)
    return remaining < before
  })
}

/** Creates the parent, with partitions in a data group. @returns the leader that writes there */
async function createParent(servers: ModeServers): Promise<EnsembleMember> {
  const ensemble = servers.group as Ensemble
  await using operator = new PartitionOperator(ensemble.connectString)
  await operator.zk.create(parent, '', { createParents: true })
  if (!servers.mode.isPartitioned) return await ensemble.awaitLeader()
  await operator.place(parent, 1)
  const { groups } = await operator.untilSettled()
  return ensemble.member(groups[1]!.leaderId!)
}

async function beginEnd({ port }: EnsembleMember): Promise<RawSession> {
  const owner = await RawSession.open(port, { timeOut: 300_000 })
  for (const path of paths) owner.sendCreate(path, '', CreateMode.ephemeral)
  for (const _ of paths) assert.equal((await owner.reply()).err, 0)
  owner.client.sendRequest(paths.length + 1, OpCode.closeSession)
  return owner
}

async function upgrade(servers: ModeServers, member: EnsembleMember): Promise<void> {
  await member.stop(30_000)
  member.become('quorate')
  await member.restart()
  await servers.awaitSettled()
}

for (const mode of modes.split(' '))
  test(`an upgrade during a sliced end loses nothing and leaves no ephemeral: ${mode}`, async () => {
    const earlier = await quorateAt('6e8d362e')
    await using servers = new ModeServers(`${mode},slow-disk,no-backups`)
    const { members } = (await servers.start(settings, [earlier, earlier, earlier])) as Ensemble
    const leader = await createParent(servers)
    const load = new WriteLoad('/tenants/load', { pauseMs: 20 })
    load.start(servers.connect())
    const owner = await beginEnd(leader)
    await awaitSlice(servers, leader)

    const followers = members.filter((member) => member !== leader)
    for (const follower of followers) {
      await upgrade(servers, follower)
      await awaitSlice(servers, follower)
      await assert.rejects(owner.moveTo(follower.port))
      await load.awaitProgress()
    }
    const watcher = servers.connect({}, followers[0]!.address)
    const before = (await watcher.exists(parent))!
    assert.ok(before.numChildren > 2_000, 'the old leader cannot finish while it stops')
    await upgrade(servers, leader)
    await until(async () => (await watcher.exists(parent))!.numChildren === 0)
    const { pzxid } = (await watcher.exists(parent))!
    assert.ok(
      BigInt(pzxid) - BigInt(before.pzxid) > 2n ** 31n,
      'a later epoch has deleted the rest',
    )

    await load.awaitProgress()
    await load.stop()
    for (const member of members) {
      assert.equal(await remainingAt(servers, member), 0)
      await load.verify(servers.connect({}, member.address))
      await assert.rejects(owner.moveTo(member.port), /refused/)
      assert.equal((await serverMetrics(member.port)).get('digest_mismatches_count'), '0')
    }
  })
