/** Quorate's own locks outlast the failure of a server, and end in time when they cannot. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { Mutex } from '@quorate/recipes'
import { apache } from '../../harness/apache-server.ts'
import { ModeServers } from '../mode-servers.ts'
import { cutOffHolder } from './cut-off.ts'

const limits = { timeout: 240_000 }

for (const [mode, holderCount] of [
  ['zab,distant,slow-disk', 1_000],
  ['raft,partitions,tls', 30],
  ['paxos,joined,rocksdb', 30],
] as const)
  test(`a killed and a frozen leader cost no lock: ${mode}`, limits, async () => {
    await using servers = new ModeServers(mode)
    const group = await servers.start(['tickTime=2000', 'maxClientCnxns=0'])
    const locks = await Promise.all(
      Array.from({ length: holderCount }, (_, at) =>
        new Mutex(servers.connect(), `/locks/${at}`).acquire(),
      ),
    )
    await group.killAndRestart()
    await servers.awaitSettled()
    const leader = await group.awaitLeader()
    await leader.suspend()
    // Longer than the lease of a default session.
    await delay(22_000)
    leader.resume()
    assert.equal(locks.filter((lock) => lock.isHeld).length, holderCount)
  })

for (const [name, consensus, role, mode] of [
  ['an Apache ZooKeeper follower', 'zab', 'follower', { others: apache }],
  ['a Raft leader', 'raft', 'leader', {}],
  ['a partitioned follower', 'paxos', 'follower', { lines: ['quorate.partitions=/apps/*'] }],
] as const)
  test(`a holder that is cut off with ${name} stops before its rival begins`, limits, async (t) => {
    const marginMs = await cutOffHolder(consensus, role, mode)
    t.diagnostic(`${Math.round(marginMs)} ms earlier`)
    assert.ok(marginMs > 0)
  })
