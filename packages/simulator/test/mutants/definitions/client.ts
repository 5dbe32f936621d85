/** What the client library does with its calls, its watches and its session. */
import type { Mutant } from '../mutant.ts'

export const clientMutants: readonly Mutant[] = [
  {
    name: 'client-sends-writes-again',
    explanation:
      'After a connection loss, the client resends unanswered writes without asking for their outcome.',
    edits: [
      {
        file: 'client/src/calls/call-queue.ts',
        original: `this.#isHeld = false
    const unresolved = unresolvedWrites(this.#calls)`,
        replacement: `this.#isHeld = false
    const unresolved = unresolvedWrites([])`,
      },
    ],
  },
  {
    name: 'client-loses-reads',
    explanation: 'The client forgets the reads that a lost connection left unanswered.',
    edits: [
      {
        file: 'client/src/calls/call-queue.ts',
        original: 'if (isKept(call)) this.#add(call)',
        replacement:
          'if (!call.operation.isWrite) continue\n      else if (isKept(call)) this.#add(call)',
      },
    ],
  },
  {
    name: 'client-stays-with-its-server',
    explanation: 'The client retries the server that it has just lost.',
    edits: [
      {
        file: 'client/src/connection/server-list.ts',
        original: 'this.#next = (this.#next + 1) % this.#servers.length',
        replacement: '',
      },
    ],
  },
]
