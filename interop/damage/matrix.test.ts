/** Damage to the files of one server out of three loses no write, is never served, and needs no operator. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { startAll } from '../../harness/ensemble.ts'
import { onAlternateRoles, onBothRoles, testCells } from './cells.ts'
import { DamagedEnsemble } from './damaged-ensemble.ts'
import { type Fault, faultsOf, sharedFaults } from './faults.ts'

const lostVolumes = faultsOf('log directory', 'data directory', 'data and log directory')
const lostEnd: Fault = ['newest log', 'lost tail']
const gap: Fault = ['older log', 'lost tail']
const lostVote: Fault = ['consensusState', 'missing']
const lostStore: Fault = ['store and checkpoint manifests', 'flipped bit']

describe('the damage matrix', { concurrency: 2, timeout: 1_800_000 }, () => {
  it('Zab with the tree in memory', { concurrency: 1 }, (t) =>
    testCells(
      t,
      {},
      {
        besideQuorum: onBothRoles([...sharedFaults, ...faultsOf('durableMark', 'change journal')]),
        besideLagging: onAlternateRoles([
          ...sharedFaults,
          ['durableMark', 'missing'],
          ['change journal', 'zeroed block'],
        ]),
      },
    ),
  )

  it('Raft with RocksDB', { concurrency: 1 }, (t) =>
    testCells(
      t,
      { consensus: 'raft', isStored: true },
      {
        besideQuorum: onAlternateRoles([
          ...faultsOf('newest log', 'consensusState', 'currentEpoch', 'checkpoint marker'),
          ...faultsOf('store tables', 'store and checkpoint manifests', 'store directory'),
          ...lostVolumes,
          gap,
        ]),
        besideLagging: onAlternateRoles([
          ...lostVolumes,
          lostEnd,
          lostVote,
          lostStore,
          ['checkpoint marker', 'missing'],
        ]),
      },
    ),
  )

  it('Paxos in a data group', { concurrency: 1 }, (t) =>
    testCells(
      t,
      { consensus: 'paxos', group: 1 },
      {
        besideQuorum: onAlternateRoles([
          ...lostVolumes,
          lostEnd,
          gap,
          lostVote,
          ['only snapshot', 'flipped bit'],
          ['membership', 'missing'],
        ]),
        besideLagging: onAlternateRoles([...lostVolumes, lostEnd, lostVote]),
      },
    ),
  )

  it('Zab with RocksDB in the root group', { concurrency: 1 }, (t) =>
    testCells(
      t,
      { isStored: true, group: 0 },
      {
        besideQuorum: onAlternateRoles([...lostVolumes, lostEnd, gap, lostStore]),
        besideLagging: onAlternateRoles([...lostVolumes, lostEnd]),
      },
    ),
  )

  it('an Apache ZooKeeper leader repairs a Quorate follower, which then votes', async () => {
    await using servers = new DamagedEnsemble({})
    await servers.prepare()
    const leader = servers.member('leader')
    const victim = servers.member('follower')
    const lagging = servers.member('lagging')
    leader.become('apache')
    await startAll([leader, lagging])
    await leader.awaitServing('leader')
    await servers.reset(victim, ['newest log', 'zeroed block'])
    await victim.start()
    await victim.program.awaitOutput(/DATA_DAMAGED[^]*DATA_REPAIRED/)
    await leader.kill()
    await servers.awaitWritable(victim)
    assert.equal(await servers.answerOf(victim), 'right')
  })
})
