/** Who may lead, and in which epoch. */
import type { Mutant } from '../mutant.ts'

export const epochMutants: readonly Mutant[] = [
  {
    name: 'accepted-epoch-not-written',
    jira: 'ZOOKEEPER-335, ZOOKEEPER-1081',
    explanation: 'A learner accepts an epoch without storing it.',
    edits: [
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: "(done) => ledger.writeEpoch('acceptedEpoch', this.#epoch, done),",
        replacement: '(done) => done(),',
      },
    ],
  },
  {
    name: 'epoch-reused',
    explanation:
      'A leader reuses the highest epoch that its learners have accepted instead of the next one.',
    edits: [
      {
        file: 'consensus/src/zab/leader/discovery.ts',
        original: 'this.#epoch = this.#highest + 1',
        replacement: 'this.#epoch = Math.max(this.#highest, this.#parts.acceptedEpoch, 1)',
      },
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: 'if (this.#epoch <= accepted) return this.#acceptEpoch(-1)',
        replacement: 'if (this.#epoch <= accepted) return this.#acceptEpoch(ledger.currentEpoch)',
      },
    ],
  },
  {
    name: 'current-epoch-not-written',
    explanation: 'A learner acknowledges NEWLEADER without writing currentEpoch.',
    edits: [
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: "(done) => ports.ledger.writeEpoch('currentEpoch', this.#epoch, done),",
        replacement: '(done) => done(),',
      },
    ],
  },
  {
    name: 'silent-leader-kept',
    explanation: 'A learner never abandons a silent leader.',
    edits: [
      {
        file: 'consensus/src/parts/liveness/leader-silence.ts',
        original: 'if (leftMs <= 0) timedOut(limitMs)',
        replacement: 'if (leftMs <= 0) return',
      },
    ],
  },
]
