/** Each of these drops one condition of the rule for removing stored files. */
import type { Mutant } from '../mutant.ts'

const rule = 'log/src/directory/removal.ts'

export const removalMutants: readonly Mutant[] = [
  {
    name: 'running-snapshot-removed',
    explanation: 'A running server removes the snapshot that it is writing.',
    hasDefaultReaders: true,
    edits: [{ file: rule, original: "if (activity === 'stopped')", replacement: 'if (true)' }],
  },
  {
    name: 'base-removed',
    explanation: 'The oldest retained snapshot is removed with the older ones.',
    hasDefaultReaders: true,
    edits: [{ file: rule, original: 'zxid < base.zxid', replacement: 'zxid <= base.zxid' }],
  },
]
