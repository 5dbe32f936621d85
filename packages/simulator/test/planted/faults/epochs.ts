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
    name: 'vote-ignores-zxid',
    explanation:
      'The election prefers the higher ID to the longer history, and the leader does not fetch what it lacks.',
    edits: [
      {
        file: 'consensus/src/zab/election/vote.ts',
        original: '  if (candidate.zxid !== current.zxid) return candidate.zxid > current.zxid\n',
        planted: '',
      },
      // Otherwise the fetch would make up for the wrong choice.
      {
        file: 'consensus/src/zab/leader/leader.ts',
        original: '    this.#fetchIfNeeded()\n',
        planted: '',
      },
    ],
  },
  {
    name: 'ahead-learner-accepted',
    explanation:
      'The election prefers the higher ID to the longer history, and the leader counts learners that are ahead of it.',
    edits: [
      {
        file: 'consensus/src/zab/election/vote.ts',
        original: '  if (candidate.zxid !== current.zxid) return candidate.zxid > current.zxid\n',
        planted: '',
      },
      {
        file: 'consensus/src/zab/leader/discovery.ts',
        original: '    if (isAhead) return false\n',
        planted: '',
      },
    ],
  },
  {
    name: 'dead-leader-stays',
    explanation: 'A leader keeps leading after it has lost its quorum.',
    edits: [
      {
        file: 'consensus/src/zab/leader/leader.ts',
        original:
          "this.#end('LEADER_WITHOUT_QUORUM', 'a quorum is no longer in sync', { givesWayMs })",
        planted: 'return',
      },
      {
        file: 'consensus/src/zab/leader/leader.ts',
        original: "else this.#end('LEADER_WITHOUT_QUORUM', silence)",
        planted: '',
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
