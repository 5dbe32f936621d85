/** What servers say of writes whose answers were lost, and what the client makes of it. */
import type { Mutant } from '../mutant.ts'

export const outcomeMutants: readonly Mutant[] = [
  {
    name: 'outcomes-without-fence',
    explanation: 'A server reports the outcome of a write that could still be executed.',
    edits: [
      {
        file: 'replica/src/requests/outcome-handler.ts',
        original: 'this.#authority.fence(request, (err) => {',
        replacement: '[ErrorCode.Ok].forEach((err) => {',
      },
    ],
  },
  {
    name: 'outcomes-not-recovered',
    explanation: 'A server that starts from a snapshot assumes that there were no earlier writes.',
    hasRecipes: true,
    scenario: 'outcome-before-snapshot',
    edits: [
      {
        file: 'tree/src/snapshot/store-loader.ts',
        original: 'this.#outcomes.beginWithout(zxid)',
        replacement: 'this.#outcomes.beginWithout(0)',
      },
    ],
  },
  {
    name: 'client-restarts-xids',
    explanation: 'The client restarts its request numbers at 1 on each connection.',
    edits: [
      {
        file: 'client/src/session/dial.ts',
        original: 'new Connection(this.#link, world, start.xids, options, {',
        replacement: 'new Connection(this.#link, world, new XidSequence(), options, {',
      },
      {
        file: 'client/src/session/dial.ts',
        original: 'import { Connection, type ConnectionListener }',
        replacement:
          "import { XidSequence } from '../connection/xid-sequence.ts'\nimport { Connection, type ConnectionListener }",
      },
    ],
  },
]
