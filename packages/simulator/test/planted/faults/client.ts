/** What the client library does with its calls, its watches and its session. */
import type { PlantedFault } from '../planted-fault.ts'

export const clientFaults: readonly PlantedFault[] = [
  {
    name: 'client-sends-writes-again',
    explanation:
      'After a connection loss, the client resends unanswered writes without asking for their outcome.',
    edits: [
      {
        file: 'client/src/calls/call-queue.ts',
        original: `this.#isHeld = false
    const unresolved = unresolvedWrites(this.#calls)`,
        planted: `this.#isHeld = false
    const unresolved = unresolvedWrites([])`,
      },
    ],
  },
  {
    name: 'client-denies-doubt',
    explanation: 'The client reports a write as not applied when its outcome is unknown.',
    edits: [
      {
        file: 'client/src/calls/call.ts',
        original: "isWrite && this.wasSent ? 'unknown' : 'no'",
        planted: "'no' as const",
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
        planted:
          'if (!call.operation.isWrite) continue\n      else if (isKept(call)) this.#add(call)',
      },
    ],
  },
  {
    name: 'client-takes-event-for-transaction',
    explanation:
      'The client treats the first event of a transaction as the last, and misses the others after a reconnection.',
    edits: [
      {
        file: 'client/src/session/seen-zxids.ts',
        original: 'if (zxid - 1 > this.#complete) this.#complete = zxid - 1',
        planted: 'if (zxid > this.#complete) this.#complete = zxid',
      },
    ],
  },
  {
    name: 'client-keeps-used-watches',
    explanation: 'The client keeps a one-time watch after it has fired.',
    edits: [
      {
        file: 'client/src/watches/watch-registry.ts',
        original: `      collect(this.#tables[kind].get(path), found)
      this.#tables[kind].delete(path)
`,
        planted: `      collect(this.#tables[kind].get(path), found)
`,
      },
    ],
  },
  {
    name: 'client-tells-events-late',
    explanation: 'A listener is notified of a change after the reply that shows it.',
    edits: [
      {
        file: 'client/src/watches/watch-calls.ts',
        original: 'for (const listener of listeners) defer(() => listener(change))',
        planted: 'for (const listener of listeners) defer(() => defer(() => listener(change)))',
      },
    ],
  },
  {
    name: 'client-expires-early',
    explanation: 'The client gives up its session while it is still valid on the servers.',
    edits: [
      {
        file: 'client/src/session/session-times.ts',
        original: 'return this.lastHeardAtMs + (this.timeoutMs * 4) / 3',
        planted: 'return this.lastHeardAtMs + this.timeoutMs',
      },
    ],
  },
  {
    name: 'client-never-expires',
    explanation: 'The client never gives up its session unless a server reports it as expired.',
    edits: [
      {
        file: 'client/src/session/session-times.ts',
        original: 'return this.lastHeardAtMs + (this.timeoutMs * 4) / 3',
        planted: 'return Infinity',
      },
    ],
  },
  {
    name: 'client-leaves-calls-open',
    explanation: 'Calls that are waiting for a connection never settle when the session ends.',
    edits: [
      {
        file: 'client/src/calls/call-queue.ts',
        original: 'for (const call of this.#calls) call.fail(code, cause)',
        planted: '',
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
        planted: '',
      },
    ],
  },
]
