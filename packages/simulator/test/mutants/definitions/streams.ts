/** Bugs in recording and serving change streams. */
import type { Mutant } from '../mutant.ts'

const pageBuilder = 'replica/src/change-streams/serving/page-builder.ts'

const mutants: readonly Mutant[] = [
  {
    name: 'progress-overtakes-change',
    explanation: 'A stream that has not caught up gets a progress cursor of the present.',
    edits: [
      {
        file: pageBuilder,
        original: "if (outcome === 'stopped') return undefined",
        replacement: `if (outcome === 'stopped' && this.#out.count === 0) this.#moveTo(stampedAfter(journal.lastEntry(Infinity)))
          if (outcome === 'stopped') return undefined`,
      },
    ],
  },
  {
    name: 'idle-stream-sees-first-change',
    explanation: 'Only the first change of a transaction wakes the streams that have caught up.',
    isAlwaysSearched: true,
    edits: [
      {
        file: 'replica/src/change-streams/serving/idle-streams.ts',
        original: 'while (entries.nextChange())',
        replacement: 'if (entries.nextChange())',
      },
    ],
  },
  {
    name: 'grant-opens-past',
    explanation: 'A new grant shows the changes from before it was given.',
    hasDefaultReaders: true,
    isAlwaysSearched: true,
    edits: [
      {
        file: 'replica/src/access/past-bounds.ts',
        original: 'if (start === 0) return undefined',
        replacement: 'return undefined',
      },
    ],
  },
  {
    name: 'edit-restarts-grants',
    explanation: 'Each edit of the rules hides the past from readers whose access continues.',
    hasDefaultReaders: true,
    hasTenants: true,
    edits: [
      {
        file: 'replica/src/access/grant-starts.ts',
        original: 'if (start !== Infinity) return start',
        replacement: 'if (start === 0) return start',
      },
    ],
  },
]

export const streamMutants: readonly Mutant[] = mutants.map((mutant) => ({
  ...mutant,
  hasStreams: mutant.hasDefaultReaders !== true,
}))
