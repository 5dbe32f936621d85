/** Connections that are held through a leader change. */
import type { Mutant, SourceEdit } from '../mutant.ts'

const hold = 'replica/src/hold/connection-hold.ts'
const leader = 'replica/src/roles/leader-authority.ts'
const learner = 'replica/src/roles/learner-authority.ts'
const termHost = 'replica/src/composition/term-host.ts'

/** Lets `flush(true)` write to a held connection. */
const forcedFlush: SourceEdit = {
  file: 'replica/src/front/front-connection.ts',
  original: `  flush(): void {
    if (!this.#isDirty || this.flow.isHeld) return`,
  replacement: `  flush(isForced = false): void {
    if (!this.#isDirty || (this.flow.isHeld && !isForced)) return`,
}

export const holdMutants: readonly Mutant[] = [
  {
    name: 'tail-event-delivered',
    explanation: 'A held connection is sent the watch events of the uncommitted end of the log.',
    edits: [
      forcedFlush,
      {
        file: 'replica/src/front/front-connection.ts',
        original: '  get bufferedBytes(): number {',
        replacement: `  get hasOnlyEvents() {
    return this.#out.position > 0 && this.#out.bytes[7] === 0xff
  }

  get bufferedBytes(): number {`,
      },
      {
        file: termHost,
        original: '    if (this.#service === undefined) return\n',
        replacement: `    if (this.#service === undefined) return
    for (const it of this.#service.connections()) if (it.hasOnlyEvents) it.flush(true)
`,
      },
    ],
  },
  {
    name: 'truncated-write-answered',
    explanation: 'A held connection keeps the reply to a write that is truncated, and sends it.',
    scenario: 'tail-applied-while-held',
    edits: [
      forcedFlush,
      {
        file: termHost,
        original: '  ledgerChanges(): void {',
        replacement: `  ledgerChanges(): void {
    for (const it of this.#service?.connections() ?? []) it.flush(true)`,
      },
    ],
  },
  {
    name: 'applied-write-resent',
    explanation: 'A write that the new leader has inherited is sent to it again.',
    edits: [
      {
        file: hold,
        original: `      held.writes.shift()
      if (result.isMoved) this.release(connection, 'moved')
      else this.#answer(held, request, { zxid, bytes })`,
        replacement: `      held.barriers.push(held.writes.shift())
      if (result.isMoved) this.release(connection, 'moved')`,
      },
    ],
  },
  {
    name: 'resent-out-of-order',
    explanation: 'The writes of a resumed connection are sent again in reverse order.',
    edits: [
      {
        file: hold,
        original: 'a.request.ordinal - b.request.ordinal',
        replacement: 'b.request.ordinal - a.request.ordinal',
      },
    ],
  },
  {
    name: 'resent-without-barrier',
    explanation:
      'A learner that rejoins the same leader sends its writes again while the first copies may still be committed.',
    scenario: 'rejoin-before-commit',
    edits: [
      {
        file: hold,
        original: 'authority.barrier!(waiting.session!, () => {',
        replacement: ';((reached: () => void) => reached())(() => {',
      },
    ],
  },
  {
    name: 'resent-after-missed-move',
    explanation:
      'A server resumes a connection although the transactions that it had missed show that the session has moved.',
    scenario: 'move-in-missed-term',
    edits: [
      {
        file: hold,
        original: '      isClientTxn(bytes, result) &&\n',
        replacement: '      false &&\n',
      },
    ],
  },
  {
    name: 'superseded-connection-resumed',
    explanation:
      'A server holds and resumes a connection although it has seen the session move before the term ended.',
    isAlwaysSearched: true,
    edits: [{ file: hold, original: 'if (connection.isSuperseded)', replacement: 'if (false)' }],
  },
  {
    name: 'learner-overlooks-move',
    explanation: 'A learner resumes a connection although it has applied the fence of a later one.',
    scenario: 'move-seen-by-follower',
    edits: [
      { file: learner, original: ' else this.#host.otherTxnApplied(bytes)', replacement: '' },
    ],
  },
  {
    name: 'leader-overlooks-move',
    explanation:
      'A former leader resumes a connection although it has given the session to another server.',
    scenario: 'move-seen-by-leader',
    edits: [{ file: leader, original: 'isSuperseded = true', replacement: 'isSuperseded = false' }],
  },
  {
    name: 'resumed-without-fence',
    explanation:
      'The first `sync` of a resumed connection leaves no transaction, so the previous server resends its writes.',
    scenario: 'sync-after-resume',
    edits: [
      {
        file: hold,
        original: 'connection.flow.resume()',
        replacement: 'connection.flow.resume()\n    connection.session.needsTakeoverFence = false',
      },
    ],
  },
  {
    name: 'failed-fence-ignored',
    explanation:
      'A server answers a `sync` although an earlier connection has claimed the session and can still write.',
    scenario: 'abandoned-connection-claims',
    edits: [
      {
        file: learner,
        original: 'if (this.#tree.result.isMoved) this.#dropMoved(connection)',
        replacement: '',
      },
      {
        file: leader,
        original: '!this.#barriers.fenceTakeover(request)',
        replacement: '!this.#barriers.fenceTakeover(request) && false',
      },
    ],
  },
  {
    name: 'takeover-without-fence',
    explanation:
      'A learner gives the new owner of a session the result of the previous owner’s write.',
    scenario: 'takeover-reuses-xid',
    edits: [
      {
        file: learner,
        original: 'if (session.needsTakeoverFence) this.#fenceTakeover(request)',
        replacement: '',
      },
    ],
  },
  {
    name: 'sync-hides-move',
    explanation:
      'The first `sync` after a reconnection leaves no transaction, so the previous server resumes its connection and resends its writes.',
    scenario: 'move-in-missed-term',
    edits: [
      {
        file: learner,
        original: 'if (request.session.needsTakeoverFence && this.#options.group === undefined)',
        replacement: 'if (false)',
      },
      {
        file: leader,
        original: `this.#fenceTakeover(request)
    if (type === OpCode.sync)`,
        replacement: `if (type !== OpCode.sync) this.#fenceTakeover(request)
    if (type === OpCode.sync)`,
      },
    ],
  },
  {
    name: 'revalidated-on-resume',
    explanation:
      'A learner revalidates the session of a resumed connection, which takes it from the server that its client has moved to.',
    scenario: 'delayed-write-after-move',
    edits: [
      {
        file: 'replica/src/sessions/learner-sessions.ts',
        original: '    session.resetTracking()\n',
        replacement: `    session.resetTracking()
    this.#term.revalidate(session.id, session.timeoutMs)
`,
      },
    ],
  },
  {
    name: 'hold-unbounded',
    explanation: 'A server without a leader holds its connections indefinitely.',
    edits: [
      {
        file: hold,
        original: 'contactMs + Math.floor(timeoutMs / 3)',
        replacement: 'contactMs + 3_600_000',
      },
    ],
  },
  {
    name: 'hold-too-short',
    explanation: 'A server releases its connections after a sixth of their session timeout.',
    edits: [
      {
        file: hold,
        original: 'Math.floor(timeoutMs / 3)',
        replacement: 'Math.floor(timeoutMs / 6)',
      },
    ],
  },
]
