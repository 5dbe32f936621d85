/** Bugs in recording and serving change streams. */
import type { PlantedFault } from '../planted-fault.ts'

const pageBuilder = 'replica/src/change-streams/serving/page-builder.ts'

const faults: readonly PlantedFault[] = [
  {
    name: 'progress-overtakes-change',
    explanation: 'A stream that has not caught up gets a progress cursor of the present.',
    edits: [
      {
        file: pageBuilder,
        original: "if (outcome === 'stopped') return undefined",
        planted: `if (outcome === 'stopped' && this.#out.count === 0) this.#moveTo(stampedAfter(journal.lastEntry(Infinity)))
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
        planted: 'if (entries.nextChange())',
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
        planted: 'return undefined',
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
        planted: 'if (start === 0) return start',
      },
    ],
  },
]

export const streamFaults: readonly PlantedFault[] = faults.map((fault) => ({
  ...fault,
  hasStreams: fault.hasDefaultReaders !== true,
}))
