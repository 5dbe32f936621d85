import { test } from 'node:test'
import { checkGrants, type Mode } from './grant-cases.ts'

const modes: readonly Mode[] = [
  { consensus: 'zab', storage: 'rocksdb', skipsAcl: true },
  { consensus: 'zab', isPartitioned: true, tls: true },
  { consensus: 'raft', tls: true },
  { consensus: 'raft', isPartitioned: true, storage: 'rocksdb' },
  { consensus: 'paxos', storage: 'rocksdb', tls: true },
  { consensus: 'paxos', isPartitioned: true, skipsAcl: true },
]

for (const mode of modes)
  test(`grants with ${JSON.stringify(mode)}`, { timeout: 120_000 }, (t) => checkGrants(t, mode))
