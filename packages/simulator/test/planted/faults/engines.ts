/** Bugs in Raft and Multi-Paxos. */
import type { PlantedFault, SourceEdit } from '../planted-fault.ts'

const noOpAppended = 'this.startZxid = log.append(noOpZxid, noOp, 0, noOp.length).zxid'

const snapshotErasesSuffix: SourceEdit = {
  file: 'consensus/src/replication/leader/log-sender.ts',
  original: 'if (options.forceSnapshotSync && isCovered) return',
  planted: 'if (!isCovered) return',
}

export const engineFaults: readonly PlantedFault[] = [
  {
    name: 'raft-vote-not-synced',
    consensus: 'raft',
    explanation: 'A Raft server sends its vote before the vote is durable.',
    edits: [
      {
        file: 'consensus/src/raft/voter.ts',
        original: 'state.whenDurable(() => answer(isGranted))',
        planted: 'answer(isGranted)',
      },
    ],
  },
  {
    name: 'raft-old-term-counted',
    consensus: 'raft',
    explanation: 'A Raft leader commits entries of earlier terms by counting their replicas.',
    edits: [
      {
        file: 'consensus/src/raft/current-term-rule.ts',
        original: noOpAppended,
        planted: 'this.startZxid = log.lastZxid\nlog.append(noOpZxid, noOp, 0, noOp.length)',
      },
      // The write pipeline would fail an assertion on the no-op, which is now committed within the term.
      {
        file: 'consensus/src/replication/leader/leader.ts',
        original: 'host.deliver(entry)',
        planted:
          'if (entry.zxid % 2 ** 32 === 1) this.#server.ports.log.apply(entry)\nelse host.deliver(entry)',
      },
    ],
  },
  {
    name: 'raft-no-op-not-logged',
    consensus: 'raft',
    explanation: 'A Raft leader starts its term without logging a no-op.',
    edits: [
      {
        file: 'consensus/src/raft/current-term-rule.ts',
        original: noOpAppended,
        planted: 'this.startZxid = log.lastZxid',
      },
    ],
  },
  {
    name: 'raft-snapshot-erases-suffix',
    consensus: 'raft',
    explanation:
      'A Raft leader sends a snapshot that erases entries the follower has acknowledged.',
    scenario: 'acknowledged-suffix',
    edits: [snapshotErasesSuffix],
  },
  {
    name: 'paxos-snapshot-erases-suffix',
    consensus: 'paxos',
    explanation: 'A Paxos leader sends a snapshot that erases entries the acceptor has accepted.',
    scenario: 'acknowledged-suffix',
    edits: [snapshotErasesSuffix],
  },
  {
    name: 'paxos-promise-not-synced',
    consensus: 'paxos',
    explanation: 'A Paxos acceptor sends its promise before the promise is durable.',
    edits: [
      {
        file: 'consensus/src/paxos/acceptor.ts',
        original: 'state.whenDurable(() => answer(isPromised))',
        planted: 'answer(isPromised)',
      },
    ],
  },
  {
    name: 'paxos-per-slot-merge',
    consensus: 'paxos',
    explanation:
      'A Paxos proposer fills the slots beyond the best log from its own log of a lower ballot.',
    scenario: 'overlapping-slots',
    edits: [
      {
        file: 'consensus/src/paxos/proposer.ts',
        original: 'const source = this.#memberById.get(sourceId)!',
        planted: `const source = this.#memberById.get(sourceId)!
          const { log } = this.#server
          const own = log.window.after(0).map(({ zxid, bytes }) => ({ zxid, bytes: bytes.slice() }))`,
      },
      // A zxid is the slot's number here, so each entry that is kept gets the one that follows the fetched log.
      {
        file: 'consensus/src/paxos/proposer.ts',
        original: 'fetched: () => this.#adopted(),',
        planted: `fetched: () => {
          const common = own.findLastIndex(({ zxid }) => log.window.has(zxid))
          const filledCount = common < 0 ? own.length : log.window.after(own[common].zxid).length
          for (const { bytes } of own.slice(common + 1 + filledCount)) {
            new DataView(bytes.buffer).setBigInt64(12, BigInt(log.lastZxid + 1))
            log.append(log.lastZxid + 1, bytes, 0, bytes.length)
          }
          life.run((done) => log.syncs.flush(done), () => this.#adopted())
        },`,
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
        planted: '',
      },
    ],
  },
]
