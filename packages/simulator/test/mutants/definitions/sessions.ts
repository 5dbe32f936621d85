/** Sessions and what belongs to them. */
import type { Mutant } from '../mutant.ts'

export const sessionMutants: readonly Mutant[] = [
  {
    name: 'session-ends-in-two-steps',
    explanation: 'A leader deletes one ephemeral of an expired session before the others.',
    edits: [
      {
        file: 'replica/src/sessions/leader-sessions.ts',
        original: 'export class LeaderSessions',
        replacement: `import { multiRequest } from '@quorate/protocol/client/multi-records'
          import { encode } from '@quorate/protocol/jute/codec'
          import { JuteReader } from '@quorate/protocol/jute/jute-reader'
          import { utf8Decode } from '@quorate/protocol/platform/utf8'
          export class LeaderSessions`,
      },
      {
        file: 'replica/src/sessions/leader-sessions.ts',
        original: 'const closed = this.expiry.proposing(session)',
        replacement: `const { pipeline, tree } = this.#parts
          const first = tree.znodes.ephemeralPaths(session.id).slice(0, 1)
            .map((path) => ({ type: OpCode.delete, path: utf8Decode(path), version: -1 }))
          if (first.length > 0)
            pipeline.submitPrepared(serverWrite(OpCode.multi, session, this.#host.wallMs), (context, writer) =>
              pipeline.preparer.prepareMulti(new JuteReader(encode(multiRequest, first)), context, writer))
          const closed = this.expiry.proposing(session)`,
      },
    ],
  },
  {
    name: 'touches-not-carried',
    explanation: 'A follower does not report session activity to its leader.',
    edits: [
      {
        file: 'replica/src/sessions/learner-sessions.ts',
        original: 'for (const { id, timeoutMs } of this.#touched) touch(id, timeoutMs)',
        replacement: '',
      },
    ],
  },
  {
    name: 'sessions-not-adopted',
    explanation: 'A new leader does not track the existing sessions.',
    edits: [
      {
        file: 'replica/src/sessions/leader-sessions.ts',
        original: '    for (const [id, timeoutMs] of tree.timeoutMsBySession) {\n',
        replacement: '    for (const [id, timeoutMs] of []) {\n',
      },
    ],
  },
  {
    name: 'sessions-expire-at-failover',
    explanation: 'A new leader expires sessions that it had not heard from before it was elected.',
    edits: [
      {
        file: 'replica/src/sessions/leader-sessions.ts',
        original: '      this.#sessions.add(id, timeoutMs, host.nowMs)',
        replacement: '      this.#sessions.add(id, timeoutMs, host.nowMs - timeoutMs)',
      },
    ],
  },
  {
    name: 'sessions-never-expire',
    explanation: 'A leader never expires a session, so the ephemeral nodes of dead clients remain.',
    edits: [
      {
        file: 'replica/src/sessions/leader-sessions.ts',
        original: '  expire(session: Session): void {\n',
        replacement:
          '  expire(session: Session): void {\n    return this.#sessions.touch(session, this.#host.nowMs)\n',
      },
    ],
  },
  {
    name: 'session-moved-not-checked',
    explanation: 'A write is executed although its session has moved to another server.',
    edits: [
      {
        file: 'replica/src/sessions/session-checks.ts',
        original:
          'return isSameOwner(session.owner, owner) ? ErrorCode.Ok : ErrorCode.SessionMoved',
        replacement: 'return ErrorCode.Ok',
      },
    ],
  },
  {
    name: 'revalidations-out-of-order',
    explanation: 'A leader answers the revalidations of an Apache learner out of order.',
    edits: [
      {
        file: 'replica/src/sessions/revalidation-answers.ts',
        original: 'learner.needsOrderedRevalidations ? learner : id',
        replacement: 'id',
      },
    ],
  },
  {
    name: 'ephemerals-in-flight-missed',
    jira: 'ZOOKEEPER-3145',
    explanation: 'Closing a session misses an ephemeral node whose creation is in flight.',
    edits: [
      {
        file: 'tree/src/prepare/preparer.ts',
        original: 'for (const pending of this.#changes.edited()) {',
        replacement: 'for (const pending of []) {',
      },
      {
        file: 'tree/src/apply/txn-applier.ts',
        original: 'const owned = Array.from(state.ephemeralsOf(session))',
        replacement: 'const owned: number[] = []',
      },
    ],
  },
  {
    name: 'local-sessions-last',
    explanation: 'Local sessions do not expire while the server is idle.',
    scenario: 'local-session-abandoned',
    edits: [
      {
        file: 'replica/src/sessions/local-sessions.ts',
        original: '  ticked(): void {\n    this.#expiry.run(this.#host.nowMs)\n',
        replacement: '  ticked(): void {\n',
      },
    ],
  },
]
