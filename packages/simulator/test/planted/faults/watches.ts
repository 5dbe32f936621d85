/** What watchers are told. */
import type { PlantedFault } from '../planted-fault.ts'

export const watchFaults: readonly PlantedFault[] = [
  {
    name: 'watch-lost-at-reconnect',
    explanation:
      'A watch that is restored after a reconnection misses a change made in the meantime.',
    edits: [
      {
        file: 'replica/src/watches/watch-catch-up.ts',
        original: 'znodes.mzxid(node) > relativeZxid',
        planted: 'false',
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
        planted: '',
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
        planted:
          'if (ancestor !== absent && bytes.indexOf(slash, ancestorEnd + 1) === -1) fired = this.#addRecursive(ancestor, fired)',
      },
    ],
  },
]
