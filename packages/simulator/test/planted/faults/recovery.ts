/** How a server comes back from its disk. */
import type { PlantedFault } from '../planted-fault.ts'

export const recoveryFaults: readonly PlantedFault[] = [
  {
    name: 'voter-without-its-log',
    explanation: 'A server whose log files are missing starts from its snapshot, and votes.',
    edits: [
      {
        file: 'log/src/recovery/recovery.ts',
        original: 'if (zxid >= expected) return',
        planted: 'if (zxid >= expected || tail === undefined) return',
      },
    ],
  },
  {
    name: 'gap-before-an-epoch',
    explanation:
      'A server replays a log in which the last records of an earlier epoch are missing.',
    edits: [
      {
        file: 'log/src/txn-log/txn-log-reader.ts',
        original: 'options.expectedZxids ?? []',
        planted: '[]',
      },
    ],
  },
  {
    name: 'corrupt-record-dropped',
    explanation: 'A last record with a flipped bit is dropped as a torn write.',
    edits: [
      {
        file: 'log/src/recovery/recovery.ts',
        original: 'const tail = tails.at(-1)\n',
        planted: 'const tail = tails.at(-1)\nif (tail?.corruptAfter !== undefined) return\n',
      },
    ],
  },
  {
    name: 'torn-record-accepted',
    explanation: 'Log records are read without checking their checksums.',
    edits: [
      {
        file: 'log/src/txn-log/log-file-reader.ts',
        original: 'if (!isFrameValid(chunks.bytes, chunks.position, length, this.#platform)) {',
        planted: 'if (false) {',
      },
    ],
  },
  {
    name: 'zeros-over-records',
    explanation:
      'Preallocation starts at the last completed write and overwrites a record in flight with zeros.',
    edits: [
      {
        file: 'log/src/txn-log/log-file.ts',
        original: '    this.#zerosFrom = this.#size\n',
        planted: '    this.#zerosFrom = this.#position\n',
      },
    ],
  },
  {
    name: 'zeros-end-the-log',
    explanation: 'Recovery stops at the zeros that end one log file and ignores the later files.',
    edits: [
      {
        file: 'log/src/txn-log/txn-log-reader.ts',
        original: "    if (tail.kind === 'damaged') {",
        planted: `    if (tail.kind === 'padding') this.#fileIndex = this.#files.length
    if (tail.kind === 'damaged') {`,
      },
    ],
  },
  {
    name: 'snapshot-without-sessions',
    explanation: 'A snapshot contains ephemeral nodes but not the sessions that own them.',
    edits: [
      {
        file: 'tree/src/snapshot/snapshot-walk.ts',
        original: `    head.writeInt(timeoutMsBySession.size)
    for (const [session, timeoutMs] of timeoutMsBySession) {`,
        planted: `    head.writeInt(0)
    for (const [session, timeoutMs] of timeoutMsBySession) {
      break`,
      },
    ],
  },
  {
    name: 'snapshot-of-two-moments',
    explanation:
      'Nodes that change while a snapshot is being written are stored in their later state.',
    edits: [
      {
        file: 'tree/src/store/tree-state.ts',
        original: '    this.walk?.writeAhead(node)\n',
        planted: '',
      },
    ],
  },
  {
    name: 'half-multi-in-snapshot',
    jira: 'ZOOKEEPER-3127',
    explanation:
      'A snapshot that starts in the middle of a multi claims to include all of it, so the rest is never replayed.',
    // Apache's snapshots begin on a thread of their own. Ours begin between two turns, so one that is due waits here for the next multi.
    edits: [
      {
        file: 'tree/src/apply/txn-applier.ts',
        original: '      if (!hasFailed) this.#applyOp(moment, -1, resultType)\n',
        planted: `      if (!hasFailed) {
        this.#applyOp(moment, -1, resultType)
        this.#state.lastZxid = moment.zxid
        if (i === 0 && count > 1) this.#watches.halfDone?.()
      }
`,
      },
      {
        file: 'replica/src/persistence/periodic-snapshots.ts',
        original: '    if (this.#schedule.isDueAfter(lengthBytes)) this.#isDue = true\n',
        planted: `    if (!this.#schedule.isDueAfter(lengthBytes)) return
    const { watches } = this.#history.tree
    watches.halfDone = () => {
      watches.halfDone = undefined
      this.#isDue = true
      this.takeDue()
    }
`,
      },
    ],
  },
  {
    name: 'pzxid-lowered-by-snapshot',
    jira: 'ZOOKEEPER-3125',
    explanation: 'Loading a snapshot resets a parent’s pzxid to its creation zxid.',
    edits: [
      {
        file: 'tree/src/snapshot/store-loader.ts',
        original: '    nodes.setLong(node, LongField.pzxid, readLong(bytes, statAt + 52))\n',
        planted: '',
      },
    ],
  },
  {
    name: 'sequence-restarts-after-snapshot',
    explanation: 'Loading a snapshot resets a parent’s sequence counter to 0.',
    edits: [
      {
        file: 'tree/src/snapshot/store-loader.ts',
        original: '    nodes.setInt(node, IntField.cversion, readInt32(bytes, statAt + 36))\n',
        planted: '',
      },
    ],
  },
  {
    name: 'quota-not-counted-at-load',
    explanation: 'Quota usage is not counted when a snapshot is loaded.',
    edits: [
      {
        file: 'tree/src/snapshot/store-loader.ts',
        original: '    this.#quotas.rebuild()\n',
        planted: '',
      },
    ],
  },
]
