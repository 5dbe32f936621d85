/** The remedies in the messages of an import. The command names its flags, and the console's users have none. */
import type { PlacementAdvice } from './node-placement.ts'

export const existingChoices = ['fail', 'skip', 'overwrite'] as const
export type Existing = (typeof existingChoices)[number]

export interface ImportAdvice extends PlacementAdvice {
  readonly exists: string
  readonly failed: string
  readonly changed: string
  /** Undefined for the remedy that `raiseCounter` gives. */
  readonly lowCounter: string | undefined
  readonly lowCounters: string
  /** The end of a sentence. */
  readonly repeatForCounters: string
}

export function commandAdvice(existing: Existing): ImportAdvice {
  // After `skip`, `overwrite` would replace the nodes that the user asked to keep.
  const repeat =
    existing === 'skip'
      ? 'repeat the import with --existing skip, which changes no existing node or ACL.'
      : 'repeat the import with --existing overwrite.'
  return {
    systemPath: 'Choose another path with --to',
    tooLarge: 'If the server allows more, pass --jute-maxbuffer',
    exists: 'Choose another path with --to, or pass --existing skip or --existing overwrite.',
    failed: `Fix the cause, and ${repeat}`,
    changed: 'Review the differences with --dry-run, and repeat the import.',
    lowCounter: undefined,
    lowCounters: 'The warnings have the remedy. To accept low counters, pass --sequence-steps 0.',
    repeatForCounters: 'repeat the import with --existing skip.',
  }
}

export const plainAdvice: ImportAdvice = {
  systemPath: 'Choose another path',
  tooLarge: 'Shorten its value',
  exists: 'Choose another path, or whether to keep or to overwrite the existing nodes.',
  failed: 'Fix the cause, and repeat the import.',
  changed: 'Preview it again.',
  lowCounter: 'That needs the permissions to create and delete its children, and to administer it.',
  lowCounters: 'Repeat the import as a user who has all permissions on those nodes.',
  repeatForCounters: 'repeat the import.',
}
