/** Bugs in recording and serving change streams. */
import type { PlantedFault } from '../planted-fault.ts'

const pageBuilder = 'replica/src/change-streams/serving/page-builder.ts'
const readerAccess = 'replica/src/change-streams/serving/reader-access.ts'

const faults: readonly PlantedFault[] = [
  {
    name: 'full-page-skips-changes',
    explanation: 'A full page of changes has the cursor of the present, which leaves a gap.',
    edits: [
      {
        file: pageBuilder,
        original: "if (outcome === 'stopped') return undefined",
        planted: `if (outcome === 'stopped' && this.#isFull()) this.#moveTo(stampedAfter(journal.lastEntry(Infinity)))
          if (outcome === 'stopped') return undefined`,
      },
    ],
  },
  {
    name: 'cursor-repeats-change',
    explanation:
      'A cursor from within a transaction continues before its change, which is repeated.',
    edits: [
      {
        file: pageBuilder,
        original: 'out.addCursor(this, index + 1, this.#listing)',
        planted: 'out.addCursor(this, index, this.#listing)',
      },
    ],
  },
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
    name: 'journal-kept-after-trunc',
    explanation: 'The change journal keeps the transactions that the log has dropped.',
    scenario: 'replayed-tail',
    edits: [
      {
        file: 'replica/src/change-journal/change-journal.ts',
        original: 'const last = this.chunks.match(before, position)',
        planted:
          'const last = this.chunks.match(before, position) && { ...this.chunks.all.at(-1).to }',
      },
    ],
  },
  {
    name: 'latest-acl-ignored',
    explanation: 'A stream shows the earlier values of a node that its reader may no longer read.',
    edits: [
      {
        file: readerAccess,
        original: 'const { czxid } = change',
        planted: 'const { czxid } = change; return true',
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
    name: 'earlier-node-ignores-present-acl',
    explanation: 'A deleted node stays readable although a private node has its path.',
    hasDefaultReaders: true,
    isAlwaysSearched: true,
    edits: [
      { file: readerAccess, original: 'latest.czxid >= czxid', planted: 'latest.czxid === czxid' },
    ],
  },
  {
    name: 'closed-parent-shows-names',
    explanation: 'The history names the children of a node that its reader may no longer list.',
    hasDefaultReaders: true,
    hasTenants: true,
    edits: [
      { file: readerAccess, original: 'this.allows(parent.acl, Perms.read)', planted: 'true' },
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
  {
    name: 'arrival-before-departure',
    explanation:
      "A stream reads a unit's new group before it has read the unit's last changes in the old one.",
    hasPartitions: true,
    edits: [
      {
        file: 'partition/src/group/changes/group-views.ts',
        original: 'return (passed[from] ?? 0) < (removed.includes(from) ? changedAt : releasedAt)',
        planted: 'return false',
      },
    ],
  },
]

export const streamFaults: readonly PlantedFault[] = faults.map((fault) => ({
  ...fault,
  hasStreams: fault.hasDefaultReaders !== true,
}))
