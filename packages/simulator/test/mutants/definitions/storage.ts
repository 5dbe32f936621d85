/** Bugs in the handling of a stored tree. */
import type { Mutant } from '../mutant.ts'

const flusher = 'replica/src/persistence/stored/store-flusher.ts'

export const storageMutants: readonly Mutant[] = [
  {
    name: 'uncommitted-checkpoint',
    storage: 'stored',
    explanation: 'A server without a leader flushes and checkpoints whatever it has applied.',
    edits: [
      {
        file: flusher,
        original: 'maintain(isCommitted: boolean): void {',
        replacement: 'maintain(isCommitted: boolean): void {\nisCommitted = true',
      },
    ],
  },
  {
    name: 'copy-lacks-changes',
    storage: 'stored',
    explanation: 'A copy of a store has the zxid of the tree, but lacks its unwritten changes.',
    edits: [
      {
        file: 'replica/src/persistence/stored/files/file-image.ts',
        original: '.toReversed()',
        replacement: '.filter(({ key }) => key[0] === 0x54).toReversed()',
      },
    ],
  },
  {
    name: 'read-error-is-no-node',
    storage: 'stored',
    faultNames: ['store.read-error'],
    explanation: 'A failed read of the store is treated as a missing node.',
    edits: [
      {
        file: 'log/src/recovery/stored/open-store.ts',
        original: 'get: (key) => watch(() => reader.get(key)),',
        replacement: 'get: (key) => { try { return reader.get(key) } catch { return undefined } },',
      },
    ],
  },
]
