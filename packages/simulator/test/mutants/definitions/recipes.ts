/** What the recipes make of locks, tokens, items, numbers and copies of the tree. */
import type { Mutant } from '../mutant.ts'

const lockMutants: readonly Mutant[] = [
  {
    name: 'granted-at-any-deletion',
    explanation:
      'A contender takes the lock when its predecessor leaves, without checking for earlier contenders.',
    edits: [
      {
        file: 'recipes/src/lock/contenders.ts',
        original: 'isAtFront = isSeen && blockers.length === 1',
        replacement: 'isAtFront = true',
      },
    ],
  },
  {
    name: 'lost-lock-guards',
    explanation: 'A lost lock still lets its holder write, even in a new session.',
    edits: [
      {
        file: 'recipes/src/lock/guarded-writer.ts',
        original: 'for (const guard of this.#guards) guard.check()',
        replacement: '',
      },
      {
        file: 'recipes/src/lock/guarded-writer.ts',
        original: '.check(first!.path, -1)',
        replacement: ".check('/', -1)",
      },
    ],
  },
  {
    name: 'token-of-session',
    explanation: 'The fencing token is derived from the session instead of the lock’s node.',
    edits: [
      {
        file: 'recipes/src/lock/held-lock.ts',
        original: 'this.token = token',
        replacement: 'this.token = Number(node.zk.sessionId ?? 0n)',
      },
    ],
  },
]

const dataMutants: readonly Mutant[] = [
  {
    name: 'queue-takes-what-is-gone',
    explanation: 'A consumer receives an item that another consumer has just taken.',
    edits: [
      {
        file: 'recipes/src/queue/queue.ts',
        original: 'if (!isInDoubt) return undefined',
        replacement: 'if (!isInDoubt) return bytes === undefined ? undefined : { path, bytes }',
      },
    ],
  },
  {
    name: 'cache-exact-too-soon',
    explanation: 'A cache reports itself as exact while some of its nodes are still being read.',
    edits: [
      {
        file: 'recipes/src/cache/watch-source.ts',
        original: 'if (isIdle) {',
        replacement: 'if (isIdle || readBelow !== undefined) {',
      },
    ],
  },
]

export const recipeMutants: readonly Mutant[] = [...lockMutants, ...dataMutants].map((mutant) => ({
  ...mutant,
  hasRecipes: true,
}))
