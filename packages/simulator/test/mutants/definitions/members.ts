/** What the recipes make of barriers, nodes that are kept, shares, configurations and several locks. */
import type { Mutant } from '../mutant.ts'

const barrierMutants: readonly Mutant[] = [
  {
    name: 'barrier-left-alone',
    explanation: 'A member leaves a double barrier without waiting for the others.',
    edits: [
      {
        file: 'recipes/src/barrier/double-barrier.ts',
        original: 'await this.#untilAllLeft(member, membersOf(children), limit)',
        replacement: 'await limit.join(member.remove())',
      },
    ],
  },
  {
    name: 'barrier-holds-nobody',
    explanation: 'A process that waits for a barrier continues whether or not the barrier is set.',
    edits: [
      {
        file: 'recipes/src/barrier/barrier.ts',
        original: '    await untilDeleted(this.#client, this.path, limit)\n',
        replacement: '    await this.#client.exists(this.path, limit.call)\n',
      },
    ],
  },
]

const firingMutants: readonly Mutant[] = [
  {
    name: 'firing-claimed-blindly',
    explanation: 'The claim of a firing overwrites a claim that another process has just made.',
    edits: [
      {
        file: 'recipes/src/firing/firing-node.ts',
        original: '{ version, ...limit.call }',
        replacement: 'limit.call',
      },
    ],
  },
  {
    name: 'firing-run-by-all',
    explanation: 'A process runs a firing although the claim in the record is not its own.',
    edits: [
      {
        file: 'recipes/src/firing/firing-claims.ts',
        original: 'const isWon = firing?.claim === claim',
        replacement: 'const isWon = firing !== undefined',
      },
    ],
  },
  {
    name: 'period-is-only-a-gap',
    explanation: 'An early firing makes the next one due early too, so the job runs too often.',
    edits: [
      {
        file: 'recipes/src/firing/period-rule.ts',
        original: 'dueMs: Math.max(nowMs, dueMs) + everyMs',
        replacement: 'dueMs: nowMs + everyMs',
      },
    ],
  },
  {
    name: 'period-waits-for-the-future',
    explanation: "After the servers' clock has moved back, a job waits until it has caught up.",
    faultNames: ['clock.jump-back'],
    edits: [
      {
        file: 'recipes/src/firing/period-rule.ts',
        original: 'if (aheadMs <= everyMs) return',
        replacement: 'if (aheadMs <= Infinity) return',
      },
    ],
  },
]

const nodeMutants: readonly Mutant[] = [
  {
    name: 'closed-node-stays',
    explanation: 'A closed persistent node remains until its session ends.',
    edits: [
      {
        file: 'recipes/src/node/persistent-node.ts',
        original: 'await removeNodeIf(this.#zk, this.path, (stat) => this.#isOurs(stat))',
        replacement: 'await this.#keeping',
      },
    ],
  },
]

const shareMutants: readonly Mutant[] = [
  {
    name: 'shares-without-locks',
    explanation: 'Members take their items without waiting for the locks.',
    edits: [
      {
        file: 'recipes/src/partitioner/item-owners.ts',
        original: 'const path = lockPathOf(this.#path, item)',
        replacement: 'const path = lockPathOf(`${this.#path}/other`, item)',
      },
    ],
  },
  {
    name: 'shares-given-back-early',
    explanation: 'An item that moves is released while its owner is still working on it.',
    edits: [
      {
        file: 'recipes/src/partitioner/item-owners.ts',
        original: 'this.#tasks.add(task)',
        replacement: "stop.addEventListener('abort', () => held.release().catch(() => {}))",
      },
    ],
  },
]

const configMutants: readonly Mutant[] = [
  {
    name: 'version-left-out',
    explanation: 'A configuration version is written but not added to the history.',
    edits: [
      {
        file: 'recipes/src/config/history-entries.ts',
        original: 'present.version, present.version + 1]',
        replacement: 'present.version]',
      },
    ],
  },
  {
    name: 'config-falls-back',
    explanation: 'An invalid value makes a configuration revert to its first value.',
    edits: [
      {
        file: 'recipes/src/config/config.ts',
        original: 'this.#seen.at(-1)',
        replacement: 'this.#seen[0]',
      },
    ],
  },
]

const multiLockFault: Mutant = {
  name: 'multi-lock-keeps-some',
  explanation:
    'A multi-lock that cannot acquire all of its locks keeps those that it has acquired.',
  hasRecipes: true,
  edits: [
    {
      file: 'recipes/src/lock/multi-lock.ts',
      original: 'releaseAll(taken).catch(() => {})',
      replacement: '',
    },
  ],
}

export const memberMutants: readonly Mutant[] = [
  ...[...barrierMutants, ...firingMutants, ...nodeMutants, ...shareMutants, ...configMutants].map(
    (mutant) => ({
      ...mutant,
      hasMembers: true,
    }),
  ),
  multiLockFault,
]
