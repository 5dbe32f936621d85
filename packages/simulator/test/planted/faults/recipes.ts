/** What the recipes make of locks, tokens, items, numbers and copies of the tree. */
import type { PlantedFault } from '../planted-fault.ts'

const lockFaults: readonly PlantedFault[] = [
  {
    name: 'granted-at-any-deletion',
    explanation:
      'A contender takes the lock when its predecessor leaves, without checking for earlier contenders.',
    edits: [
      {
        file: 'recipes/src/lock/contenders.ts',
        original: 'await untilMoved(childPath(place.parent, blocker.name), part)',
        planted:
          'await untilMoved(childPath(place.parent, blocker.name), part)\n        return node',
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
        planted: '',
      },
      {
        file: 'recipes/src/lock/guarded-writer.ts',
        original: '.check(first!.path, -1)',
        planted: ".check('/', -1)",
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
        planted: 'this.token = Number(node.zk.sessionId ?? 0n)',
      },
    ],
  },
]

const dataFaults: readonly PlantedFault[] = [
  {
    name: 'queue-takes-what-is-gone',
    explanation: 'A consumer receives an item that another consumer has just taken.',
    edits: [
      {
        file: 'recipes/src/queue/queue.ts',
        original: 'if (!isInDoubt) return undefined',
        planted: 'if (!isInDoubt) return bytes === undefined ? undefined : { path, bytes }',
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
        planted: 'if (isIdle || readBelow !== undefined) {',
      },
    ],
  },
]

export const recipeFaults: readonly PlantedFault[] = [...lockFaults, ...dataFaults].map(
  (fault) => ({
    ...fault,
    hasRecipes: true,
  }),
)
