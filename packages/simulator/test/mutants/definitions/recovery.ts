/** How a server comes back from its disk. */
import type { Mutant } from '../mutant.ts'

export const recoveryMutants: readonly Mutant[] = [
  {
    name: 'zeros-over-records',
    explanation:
      'Preallocation starts at the last completed write and overwrites a record in flight with zeros.',
    edits: [
      {
        file: 'log/src/txn-log/log-file.ts',
        original: '    this.#zerosFrom = this.#size\n',
        replacement: '    this.#zerosFrom = this.#position\n',
      },
    ],
  },
  {
    name: 'half-multi-in-snapshot',
    jira: 'ZOOKEEPER-3127',
    explanation:
      'A snapshot that starts in the middle of a multi claims to include all of it, so the rest is never replayed.',
    // Apache's snapshots begin on a thread of their own. Ours begin between two turns, so one that is due waits here for the next multi.
    edits: [
      {
        file: 'tree/src/apply/txn-applier.ts',
        original: '      if (!hasFailed) this.#applyOp(moment, -1, resultType)\n',
        replacement: `      if (!hasFailed) {
        this.#applyOp(moment, -1, resultType)
        this.#state.lastZxid = moment.zxid
        if (i === 0 && count > 1) this.#watches.halfDone?.()
      }
`,
      },
      {
        file: 'replica/src/persistence/periodic-snapshots.ts',
        original: '    if (this.#schedule.isDueAfter(lengthBytes)) this.#isDue = true\n',
        replacement: `    if (!this.#schedule.isDueAfter(lengthBytes)) return
    const { watches } = this.#ledger.tree
    watches.halfDone = () => {
      watches.halfDone = undefined
      this.#isDue = true
      this.takeDue()
    }
`,
      },
    ],
  },
  {
    name: 'pzxid-lowered-by-snapshot',
    jira: 'ZOOKEEPER-3125',
    explanation: 'Loading a snapshot resets a parent’s pzxid to its creation zxid.',
    edits: [
      {
        file: 'tree/src/snapshot/store-loader.ts',
        original: '    nodes.setLong(node, LongField.pzxid, readLong(bytes, statAt + 52))\n',
        replacement: '',
      },
    ],
  },
  {
    name: 'quota-not-counted-at-load',
    explanation: 'Quota usage is not counted when a snapshot is loaded.',
    edits: [
      {
        file: 'tree/src/snapshot/store-loader.ts',
        original: '    this.#quotas.rebuild()\n',
        replacement: '',
      },
    ],
  },
]
