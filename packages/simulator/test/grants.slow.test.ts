/** `quorate simulate --tenant-clients 3` runs more seeds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { useSeedProcess } from './partitions/passes.ts'

const passes = useSeedProcess()
const load = { tenantClientCount: 3, clientCount: 2, loadPerSecond: 40, durationMs: 4_000 }
const faultNames = ['process.kill-leader', 'network.election-storm']
const counts = [
  'changes during elections',
  'requests served',
  'requests refused',
  'logins refused',
  'events',
  'watch restorations',
]

for (const [consensus, storage, partitions] of [
  ['zab', 'memory', false],
  ['paxos', 'mixed', false],
  ['raft', 'mixed', true],
] as const)
  test(`${consensus}: grants hold while they change during elections${partitions ? ' and moves' : ''}`, async () => {
    const missing = new Set(partitions ? [...counts, 'changes during moves'] : counts)
    // Any change of the code changes what one seed reaches.
    for (let seed = 1; seed <= 6 && missing.size > 0; seed++) {
      const { reports } = await passes({
        seed,
        consensus,
        storage,
        partitions,
        faultNames,
        ...load,
      })
      for (const what of missing) if (reports.has(`GRANTS ${what}`)) missing.delete(what)
    }
    assert.deepEqual([...missing], [])
  })

for (const partitions of [false, true])
  test(`a guest reads only its own past${partitions ? ', while the subtree moves' : ''}`, async () => {
    const ways = ['node', 'stream', 'subtree', 'writes', 'wanted'].map((it) => `${it} items`)
    const missing = new Set([...ways, 'stream CursorExpired', 'stream NoAuth'])
    const light = { tenantClientCount: 1, clientCount: 1, loadPerSecond: 5, durationMs: 6_000 }
    for (let seed = 1; seed <= 12 && missing.size > 0; seed++) {
      const { reports } = await passes({ seed, partitions, faultNames: [], ...light })
      for (const what of missing) if (reports.get(`PAST guest ${what}`)) missing.delete(what)
    }
    assert.deepEqual([...missing], [])
  })
