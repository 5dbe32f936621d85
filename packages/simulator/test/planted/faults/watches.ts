/** What watchers are told. */
import type { PlantedFault } from '../planted-fault.ts'

export const watchFaults: readonly PlantedFault[] = [
  {
    name: 'watch-after-data',
    explanation: 'A watch event is sent after replies that already show the change.',
    edits: [
      {
        file: 'replica/src/connection/client-connection.ts',
        original: '      this.sendEvent({ type, zxid }, bytes, start, end)\n',
        planted: `    {
      const path = bytes.slice(start, end)
      ;((this as any).late ??= []).push(() => this.sendEvent({ type, zxid }, path, 0, path.length))
      this.#host.front.outputAppeared(this)
    }
`,
      },
      {
        file: 'replica/src/front/front-connection.ts',
        original: '  flush(): void {\n',
        planted: `  flush(): void {
    const late = (this as any).late ?? []
    ;(this as any).late = undefined
    for (const send of late) send()
`,
      },
    ],
  },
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
    name: 'child-watch-lost-at-reconnect',
    explanation:
      'A child watch that is restored after a reconnection misses children created or deleted in the meantime.',
    edits: [
      {
        file: 'replica/src/watches/watch-catch-up.ts',
        original: 'znodes.pzxid(node) > relativeZxid',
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
