/** How a learner comes to its leader's history. */
import type { Mutant } from '../mutant.ts'

export const synchronisationMutants: readonly Mutant[] = [
  {
    name: 'diff-over-evicted',
    jira: 'ZOOKEEPER-4352',
    explanation:
      'A leader overestimates how far back its in-memory window reaches and sends a DIFF with a gap.',
    edits: [
      {
        file: 'consensus/src/parts/log/proposal-window.ts',
        original: '      this.#floor = evicted.zxid\n',
        replacement: '',
      },
      {
        file: 'consensus/src/zab/leader/sync-plan.ts',
        original: 'if (peer === window.floor || window.has(peer))',
        replacement: 'if (epochOf(peer) === epochOf(max) || window.has(peer))',
      },
    ],
  },
  {
    name: 'diff-without-disk-part',
    jira: 'ZOOKEEPER-2418',
    explanation:
      'A leader sends the transactions in memory but omits the earlier ones that are only on disk.',
    edits: [
      {
        file: 'consensus/src/zab/leader/learner-sync.ts',
        original: "handler.feed.begin({ kind: 'log', reader, last })",
        replacement: "handler.feed.begin({ kind: 'log', reader, last: plan.sendAfter })",
      },
    ],
  },
  {
    name: 'gap-accepted',
    jira: 'ZOOKEEPER-4925',
    explanation:
      'A leader sends a DIFF with a gap, and neither the learner nor its log detects it.',
    edits: [
      {
        file: 'consensus/src/parts/log/proposal-window.ts',
        original: '      this.#floor = evicted.zxid\n',
        replacement: '',
      },
      {
        file: 'consensus/src/zab/leader/sync-plan.ts',
        original: 'if (peer === window.floor || window.has(peer))',
        replacement: 'if (epochOf(peer) === epochOf(max) || window.has(peer))',
      },
      {
        file: 'consensus/src/zab/learner/learned-ledger.ts',
        original: 'if (!isNext || start < 0)',
        replacement: 'if (start < 0)',
      },
      {
        file: 'replica/src/persistence/ledger-log.ts',
        original: 'if (zxid > this.#lastZxid && !isSuccessor(this.#lastZxid, zxid)) {',
        replacement: 'if (false) {',
      },
    ],
  },
  {
    name: 'outstanding-not-sent',
    explanation: 'A joining learner is not sent the outstanding proposals.',
    edits: [
      {
        file: 'consensus/src/zab/leader/learner-sync.ts',
        original: 'for (const proposal of window.after(handler.syncedTo))',
        replacement: 'for (const proposal of [])',
      },
    ],
  },
  {
    name: 'memory-kept-after-trunc',
    scenario: 'restart-with-tail',
    jira: 'ZOOKEEPER-5094',
    explanation: 'A TRUNC truncates the log but leaves the in-memory tree unchanged.',
    edits: [
      {
        file: 'replica/src/persistence/disk-ledger.ts',
        original: 'if (error === undefined) return this.#load(load, () => finish(true))',
        replacement: `if (error === undefined) {
            this.#adopt(this.#tree, zxid, [])
            this.#options.observer?.loaded(this.#tree, 'truncated')
            return finish(true)
          }`,
      },
    ],
  },
  {
    name: 'memory-kept-after-snap',
    jira: 'ZOOKEEPER-3642',
    explanation: 'A SNAP replaces the data on disk but leaves the in-memory tree unchanged.',
    edits: [
      {
        file: 'replica/src/persistence/disk-ledger.ts',
        original: '          this.#leaveTree()\n          left()',
        replacement: 'this.kept = this.#tree\nthis.#leaveTree()\nleft()',
      },
      {
        file: 'replica/src/persistence/disk-ledger.ts',
        original: 'this.#replaced(state, installed)',
        replacement: 'this.#replaced({ ...state, tree: this.kept }, installed)',
      },
    ],
  },
  {
    name: 'memory-kept-after-cut-snap',
    scenario: 'interrupted-snapshot',
    jira: 'ZOOKEEPER-3642',
    explanation:
      'A SNAP is held only in memory until NEWLEADER, and stays there if the connection is lost first.',
    // As Apache's learners, which have it on disk with NEWLEADER. What is `onlyInMemory` is forgotten when another leader is followed
    // without that, and the state in memory is not. What follows a TRUNC was no better off (ZOOKEEPER-5094); but here it comes with
    // NEWLEADER, and nothing gets between them.
    edits: [
      {
        file: 'replica/src/persistence/ledger-log.ts',
        original: '      this.#log.append(zxid, bytes)\n',
        replacement: `      if (this.onlyInMemory === undefined) this.#log.append(zxid, bytes)
      else this.onlyInMemory.proposals.push(proposal)
`,
      },
      {
        file: 'replica/src/persistence/ledger-log.ts',
        original: 'const upTo = this.#lastZxid\n',
        replacement: 'const upTo = this.onlyInMemory?.durable ?? this.#lastZxid\n',
      },
      {
        file: 'replica/src/persistence/ledger-log.ts',
        original: '  roll(): void {\n',
        replacement: `  appendHeld({ zxid, bytes }) {
    this.#log.append(zxid, bytes)
  }

  roll(): void {
`,
      },
      {
        file: 'replica/src/persistence/disk-ledger.ts',
        original: '  roll(): void {\n',
        replacement: `  get onlyInMemory() {
    return this.#log.onlyInMemory
  }

  set onlyInMemory(held) {
    this.#log.onlyInMemory = held
  }

  roll(): void {
`,
      },
      {
        file: 'replica/src/persistence/disk-ledger.ts',
        original: '    this.#guard.writeEpoch(name, epoch, this.#guarded(written))\n',
        replacement: `    const { onlyInMemory } = this
    const write = () => this.#guard.writeEpoch(name, epoch, this.#guarded(written))
    if (name !== 'currentEpoch' || onlyInMemory === undefined) return write()
    const { adopt, proposals } = onlyInMemory
    adopt((error) => {
      if (error !== undefined) return this.#fail(error)
      this.onlyInMemory = undefined
      for (const proposal of proposals) this.#log.appendHeld(proposal)
      this.sync(write)
    })
`,
      },
      {
        file: 'consensus/src/zab/learner/learned-state.ts',
        original: '    this.#owner = owner\n',
        replacement: `    this.#owner = owner
    parts.ports.ledger.forgetPendingState()
`,
      },
      {
        file: 'consensus/src/zab/zab-member.ts',
        original: '    append: (proposal) => log.append(proposal),\n',
        replacement: `    append: (proposal) => log.append(proposal),
    forgetPendingState: () => (log.onlyInMemory = undefined),
`,
      },
      {
        file: 'replica/src/persistence/disk-ledger.ts',
        original: '      manager: this.#manager,\n',
        replacement: `manager: this.#manager,
hold: (adopt) => (this.onlyInMemory = { durable: this.durableZxid, adopt, proposals: [] }),
`,
      },
      {
        file: 'replica/src/persistence/ledger-installer.ts',
        original: 'adoptReceivedState(disk, host.directories, state, adopted)',
        replacement: `{
  host.hold((done) => adoptReceivedState(disk, host.directories, state, done))
  adopted()
}`,
      },
    ],
  },
  {
    name: 'old-log-kept-at-snap',
    jira: 'ZOOKEEPER-2846',
    explanation:
      'The log from before a SNAP stays on disk and is later sent to learners, gap included.',
    scenario: 'leader-with-gap',
    edits: [
      {
        file: 'log/src/transfer/received-state.ts',
        original: 'listSnapshots(disk, dataDirectory)',
        replacement: 'listSnapshots(disk, dataDirectory).filter((it) => it.zxid >= received.zxid)',
      },
      {
        file: 'log/src/transfer/received-state.ts',
        original: 'listLogs(disk, logDirectory).toReversed()',
        replacement: '[]',
      },
      {
        file: 'log/src/directory/log-continuity.ts',
        original: 'if (isFirstOfFile && !isSuccessor(before, next))',
        replacement: 'if (false)',
      },
      {
        file: 'replica/src/persistence/ledger-log-reader.ts',
        original: 'return this.#reader.next() && this.#isNext(this.#reader.zxid)',
        replacement: 'return this.#reader.next()',
      },
    ],
  },
  {
    name: 'trunc-too-little',
    scenario: 'restart-with-tail',
    explanation: 'A TRUNC keeps the first transaction that it should drop.',
    edits: [
      {
        file: 'log/src/txn-log/truncate-log.ts',
        original: 'else cut ??= reader.place',
        replacement: 'else if (before > options.zxid) cut ??= reader.place',
      },
    ],
  },
  {
    name: 'newer-snapshot-kept-at-trunc',
    scenario: 'restart-with-tail',
    jira: 'ZOOKEEPER-1549',
    explanation:
      'A server takes a snapshot at startup, and a TRUNC keeps that snapshot although it contains dropped transactions.',
    // Our servers take snapshots of what is delivered, so that none holds what a TRUNC drops, but for those that are begun between two
    // terms. Apache's take one at their start, with what their log holds and nobody may ever commit. Harm is done when a leader crashes that
    // had proposed something to nobody but itself, takes such a snapshot when it is back, and is told to cut its log by the next leader.
    edits: [
      {
        file: 'replica/src/persistence/periodic-snapshots.ts',
        original: 'this.#schedule = new SnapshotSchedule(this.#options, this.#ledger.replayed)\n',
        replacement: `this.#schedule = new SnapshotSchedule(this.#options, this.#ledger.replayed)
    this.#isDue = this.#ledger.replayed.replayedCount > 0
    this.takeDue()
`,
      },
      {
        file: 'log/src/txn-log/truncate-log.ts',
        original: '.filter((snapshot) => snapshot.zxid > zxid)',
        replacement: '.filter(() => false)',
      },
    ],
  },
]
