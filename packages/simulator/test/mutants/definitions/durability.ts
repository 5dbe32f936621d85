/** What counts before it is on disk. */
import type { Mutant } from '../mutant.ts'

export const durabilityMutants: readonly Mutant[] = [
  {
    name: 'append-forgotten',
    explanation: 'One transaction in fifty is not written to the log.',
    edits: [
      {
        file: 'replica/src/persistence/ledger-log.ts',
        original: 'this.#log.append(zxid, bytes)',
        replacement: 'if (zxid % 50 !== 0) this.#log.append(zxid, bytes)',
      },
    ],
  },
  {
    name: 'epoch-before-history',
    jira: 'ZOOKEEPER-4643',
    explanation: 'At NEWLEADER, a learner writes currentEpoch before its history is durable.',
    // Harm is done when a learner loses its power between the two writes, its leader is gone before others have taken the epoch, and those
    // elect with the learner: it has the later epoch and the shorter log, wins, and cuts off what was committed. epochs-on-disk judges the
    // disk at every moment as if the power failed then, so it need not come to an election.
    edits: [
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: '(done) => logSync.flush(done),',
        replacement: "(done) => ports.ledger.writeEpoch('currentEpoch', this.#epoch, done),",
      },
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: `(done) => ports.ledger.writeEpoch('currentEpoch', this.#epoch, done),
          () => this.#acceptLeader(acknowledged),`,
        replacement: `(done) => logSync.flush(done),
          () => this.#acceptLeader(acknowledged),`,
      },
    ],
  },
  {
    name: 'newleader-acked-before-flush',
    jira: 'ZOOKEEPER-3911, ZOOKEEPER-4646',
    explanation: 'A learner acknowledges NEWLEADER before the history that it received is durable.',
    edits: [
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: '(done) => logSync.flush(done),',
        replacement: '(done) => done(),',
      },
    ],
  },
  {
    name: 'newleader-ack-covers-proposals',
    jira: 'ZOOKEEPER-4685',
    explanation:
      'A leader treats the ACK of NEWLEADER as acknowledging every proposal made during the synchronisation.',
    edits: [
      {
        file: 'consensus/src/zab/leader/leader.ts',
        original: 'handler.ackedZxid = Math.max(handler.ackedZxid, handler.syncedTo)',
        replacement: 'handler.ackedZxid = this.#parts.window.lastZxid',
      },
    ],
  },
  {
    name: 'proposals-acked-before-newleader',
    jira: 'ZOOKEEPER-4685',
    explanation:
      'A learner acknowledges proposals before NEWLEADER, and the leader mistakes that for the ACK of NEWLEADER.',
    // Our leader keeps what is acknowledged before NEWLEADER and goes on waiting for NEWLEADER's own ACK, so a learner that does this
    // harms nobody alone. Harm is done when a DIFF or the proposals behind it come in several pieces: the first sync acknowledges the first
    // piece, and the leader counts all of its history, and its epoch, as on that disk.
    edits: [
      {
        file: 'consensus/src/zab/leader/learner-handler.ts',
        original: '    if (counterOf(zxid) !== 0) return this.#takeAck(zxid)\n',
        replacement: '',
      },
      {
        file: 'consensus/src/zab/leader/leader.ts',
        original: 'if (zxid !== makeZxid(this.#epoch, 0))',
        replacement: 'if (false)',
      },
      {
        file: 'consensus/src/zab/learner/learned-ledger.ts',
        original: 'ports.ledger.append(window.push(zxid, bytes, start, end))\n',
        replacement:
          'this.#ackedZxid ??= last\n    ports.ledger.append(window.push(zxid, bytes, start, end))\n',
      },
    ],
  },
  {
    name: 'recovered-but-not-synced',
    explanation:
      'After a process crash, recovery treats data that is only in the page cache as durable.',
    scenario: 'power-loss-after-kill',
    edits: [
      {
        file: 'log/src/txn-log/torn-tail.ts',
        original: 'rewrite(file, tail.offset, handed)',
        replacement: 'handed()',
      },
    ],
  },
]
