/** Bugs that keep an ensemble down, or a leader in office, for too long. The recovery drills find them. */
import type { Mutant } from '../mutant.ts'

export const electionMutants: readonly Mutant[] = [
  {
    name: 'votes-back-off-for-a-minute',
    explanation: 'A Zab server without a leader repeats its vote as rarely as once a minute.',
    edits: [
      {
        file: 'consensus/src/engine/engine-options.ts',
        original: 'maxNotificationIntervalMs: 1_000',
        replacement: 'maxNotificationIntervalMs: 60_000',
      },
    ],
  },
  {
    name: 'successor-without-quorum',
    explanation:
      'A stopping leader hands over to a server that has no quorum without it, and that server leads until its next tick.',
    edits: [
      {
        file: 'consensus/src/parts/leading/handover.ts',
        original: 'if (isStopping && ',
        replacement: 'if (false && ',
      },
      {
        file: 'consensus/src/parts/liveness/quorum-contact.ts',
        original: 'reconnectGraceMs = 100',
        replacement: 'reconnectGraceMs = 60_000',
      },
    ],
  },
]
