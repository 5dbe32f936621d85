import { test } from 'node:test'
import { quorate } from '../../harness/quorate-server.ts'
import { surviveTotalLoss } from './total-loss.ts'

for (const mode of ['zab', 'raft,rocksdb', 'paxos,partitions'])
  test(`a bucket restores a lost ensemble to a chosen second: ${mode}`, () =>
    surviveTotalLoss(mode, quorate))
