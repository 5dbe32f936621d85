/** What the recipes make of locks, tokens, items, numbers and copies of the tree. */
import type { PlantedFault } from '../planted-fault.ts'

const lockFaults: readonly PlantedFault[] = [
  {
    name: 'front-by-name',
    explanation: 'Lock contenders are ordered by name instead of by sequence number.',
    edits: [
      {
        file: 'recipes/src/lock/contenders.ts',
        original: 'await this.#read(limit)',
        planted: '(await this.#read(limit)).toSorted((a, b) => (a.name < b.name ? -1 : 1))',
      },
    ],
  },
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
    name: 'writer-passes-readers',
    explanation: 'A writer waits only for other writers.',
    edits: [
      {
        file: 'recipes/src/lock/lock-names.ts',
        original: `'__WRIT__', kazoo: '__lock__' }[layout]
  return { name, prefixOf: prefixes[layout], waitsFor: () => true }`,
        planted: `'__WRIT__', kazoo: '__lock__' }[layout]
  return { name, prefixOf: prefixes[layout], waitsFor: (kind) => !readerKinds.includes(kind) }`,
      },
    ],
  },
  {
    name: 'semaphore-forgets-itself',
    explanation: 'A contender does not count its own lease, so the semaphore grants one too many.',
    edits: [
      {
        file: 'recipes/src/lock/semaphore.ts',
        original: 'if (children.length <= this.leaseCount) return true',
        planted: 'if (children.length - 1 <= this.leaseCount) return true',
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
  {
    name: 'downgrade-with-a-gap',
    explanation: 'A downgrading writer releases its lock before it has queued as a reader.',
    edits: [
      {
        file: 'recipes/src/lock/read-write-lock.ts',
        original: 'const node = await OwnNode.create(',
        planted: 'await held.release(limit.call)\n    const node = await OwnNode.create(',
      },
      {
        file: 'recipes/src/lock/read-write-lock.ts',
        original: 'if ((await this.#client.exists(path, limit.call)) === null) {',
        planted: 'if (false) {',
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
    name: 'consumed-item-stays',
    explanation: 'A consumed item is unlocked but stays in the queue.',
    edits: [
      {
        file: 'recipes/src/queue/locking-queue.ts',
        original: 'zk.transaction().delete(this.path).delete(this.#lock.path)',
        planted: 'zk.transaction().delete(this.#lock.path)',
      },
    ],
  },
  {
    name: 'counter-overwrites',
    explanation: 'A counter is written without a version check, which overwrites other increments.',
    edits: [
      {
        file: 'recipes/src/counter/conditional-write.ts',
        original: 'zk.set(path, bytes, { version, ...limit.call })',
        planted: 'zk.set(path, bytes, { version: -1, ...limit.call })',
      },
    ],
  },
  {
    name: 'block-too-long',
    explanation:
      'A process that reserves a block of numbers also hands out the first number of the next block.',
    edits: [
      {
        file: 'recipes/src/counter/cached-numbers.ts',
        original: 'this.#end = after',
        planted: 'this.#end = after + 1',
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
  {
    name: 'move-skips-the-cut',
    explanation:
      'A moving client leaves its old server before that has sent the events that the new one lacks.',
    edits: [
      {
        file: 'client/src/session/move.ts',
        original: 'this.#old.zxid >= this.#new.zxid',
        planted: 'this.#old.zxid >= 0',
      },
    ],
  },
  {
    name: 'cache-ignores-gaps',
    explanation: 'A cache does not reread what may have changed while it was disconnected.',
    edits: [
      {
        file: 'recipes/src/cache/watch-source.ts',
        original: 'else this.#reload()',
        planted: '',
      },
    ],
  },
  {
    name: 'cache-takes-first-change',
    explanation:
      'A cache applies the first of the streamed changes of a node that arrive together.',
    edits: [
      {
        file: 'recipes/src/cache/stream-source.ts',
        original: 'else lastByPath.set(change.path, change)',
        planted: 'else if (!lastByPath.has(change.path)) lastByPath.set(change.path, change)',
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
