/** Who may lead, and in which epoch. */
import type { PlantedFault } from '../planted-fault.ts'

export const epochFaults: readonly PlantedFault[] = [
  {
    name: 'accepted-epoch-not-written',
    jira: 'ZOOKEEPER-335, ZOOKEEPER-1081',
    explanation: 'A learner accepts an epoch without storing it.',
    edits: [
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: "(done) => history.writeEpoch('acceptedEpoch', this.#epoch, done),",
        planted: '(done) => done(),',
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
        planted: 'this.#epoch = Math.max(this.#highest, this.#parts.acceptedEpoch, 1)',
      },
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: 'if (this.#epoch <= accepted) return this.#acceptEpoch(-1)',
        planted: 'if (this.#epoch <= accepted) return this.#acceptEpoch(history.currentEpoch)',
      },
    ],
  },
  {
    name: 'current-epoch-not-written',
    explanation: 'A learner acknowledges NEWLEADER without writing currentEpoch.',
    edits: [
      {
        file: 'consensus/src/zab/learner/learned-epoch.ts',
        original: "(done) => ports.history.writeEpoch('currentEpoch', this.#epoch, done),",
        planted: '(done) => done(),',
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
        planted: 'if (leftMs <= 0) return',
      },
    ],
  },
]
