/** What watchers are told. */
import type { Mutant } from '../mutant.ts'

export const watchMutants: readonly Mutant[] = [
  {
    name: 'watch-lost-at-reconnect',
    explanation:
      'A watch that is restored after a reconnection misses a change made in the meantime.',
    edits: [
      {
        file: 'replica/src/watches/watch-catch-up.ts',
        original: 'znodes.mzxid(node) > relativeZxid',
        replacement: 'false',
      },
    ],
  },
  {
    name: 'watch-told-twice',
    explanation: 'A one-time watch stays registered after it has fired.',
    edits: [
      {
        file: 'tree/src/watches/path-watches.ts',
        original: '      this.#takeModes(watch, WatchMode.standard)\n',
        replacement: '',
      },
    ],
  },
  {
    name: 'recursive-watch-below-only',
    jira: 'ZOOKEEPER-4475',
    explanation: 'A recursive watch fires for direct children but not for deeper descendants.',
    edits: [
      {
        file: 'tree/src/watches/path-watches.ts',
        original: 'if (ancestor !== absent) fired = this.#addRecursive(ancestor, fired)',
        replacement:
          'if (ancestor !== absent && bytes.indexOf(slash, ancestorEnd + 1) === -1) fired = this.#addRecursive(ancestor, fired)',
      },
    ],
  },
]
