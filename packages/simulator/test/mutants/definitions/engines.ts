/** Bugs in Raft and Multi-Paxos. */
import type { Mutant } from '../mutant.ts'

export const engineMutants: readonly Mutant[] = [
  {
    name: 'raft-snapshot-erases-suffix',
    consensus: 'raft',
    explanation:
      'A Raft leader sends a snapshot that erases entries the follower has acknowledged.',
    scenario: 'acknowledged-suffix',
    edits: [
      {
        file: 'consensus/src/replication/leader/log-sender.ts',
        original: 'if (options.forceSnapshotSync && isCovered) return',
        replacement: 'if (!isCovered) return',
      },
    ],
  },
  {
    name: 'paxos-promise-not-synced',
    consensus: 'paxos',
    explanation: 'A Paxos acceptor sends its promise before the promise is durable.',
    edits: [
      {
        file: 'consensus/src/paxos/acceptor.ts',
        original: 'state.whenDurable(() => answer(isPromised))',
        replacement: 'answer(isPromised)',
      },
    ],
  },
  {
    name: 'paxos-ballot-before-log',
    consensus: 'paxos',
    explanation:
      'A Paxos acceptor stores a ballot as accepted before that ballot’s log is durable.',
    edits: [
      {
        file: 'consensus/src/paxos/acceptor.ts',
        original: 'if (durableZxid < startZxid) return false',
        replacement: '',
      },
    ],
  },
]
