/**
 * The rules that end a lock before its session expires (ADRs 54 and 66). A comment names the symbol that removes the same rule from
 * models/leases.pml. WITHOUT_TIMEOUT_RESTART is `sessions-expire-at-failover`.
 */
import type { Mutant } from '../mutant.ts'

const serverLeases = 'replica/src/sessions/connection-leases.ts'
const clientLeases = 'client/src/session/session-lease.ts'
const ownNode = 'recipes/src/foundation/own-node.ts'
const leaderSessions = 'replica/src/sessions/leader-sessions.ts'

/** Default seeds must find these, as well as their scenarios. */
const frequent: readonly Mutant[] = [
  // WITHOUT_TWO_THIRDS
  {
    name: 'lock-lasts-whole-timeout',
    explanation: 'A client keeps its locks for a whole timeout after its last answered request.',
    scenario: 'stranded-holder',
    edits: [
      {
        file: clientLeases,
        original: 'this.#timeoutMs * LockTimes.lease',
        replacement: 'this.#timeoutMs',
      },
    ],
  },
  // WITHOUT_QUORUM
  {
    name: 'sessions-confirmed-without-quorum',
    explanation: 'A leader confirms sessions without asking a quorum whether it still leads.',
    scenario: 'handshake-at-deposed-leader',
    edits: [
      { file: leaderSessions, original: 'term.confirmQuorum(answer)', replacement: 'answer()' },
      {
        file: leaderSessions,
        original: 'this.#term.confirmQuorum!(() => confirmed(this.#sessions.graceMs))',
        replacement: 'confirmed(this.#sessions.graceMs)',
      },
    ],
  },
  // WITHOUT_KEPT_DEADLINE
  {
    name: 'handshake-shortens-deadline',
    explanation: 'An abandoned handshake with a shorter timeout makes a session expire earlier.',
    scenario: 'abandoned-handshake',
    edits: [
      {
        file: 'replica/src/sessions/session-tracker.ts',
        original: 'expiresAtMs > session.expiresAtMs',
        replacement: 'expiresAtMs !== session.expiresAtMs',
      },
    ],
  },
  // WITHOUT_LAPSE_CHECK
  {
    name: 'closing-session-confirmed',
    explanation: 'A receipt confirms a session whose expiry the leader has already proposed.',
    scenario: 'late-ping-at-follower',
    edits: [
      {
        file: serverLeases,
        original: 'if (this.#hasLapsed(connection))',
        replacement: 'if (false)',
      },
    ],
  },
]

export const leaseMutants: readonly Mutant[] = [
  {
    name: 'send-window-off',
    explanation: 'A holder sends a whole burst at once, and its heartbeats wait behind it.',
    faultNames: ['drill.busy-holders'],
    edits: [
      {
        file: 'client/src/session/send-window.ts',
        original: 'inFlight === 0',
        replacement: 'true',
      },
    ],
  },
  ...frequent.flatMap((mutant) => [
    { ...mutant, scenario: undefined },
    { ...mutant, name: `${mutant.name}-scripted` },
  ]),
  // WITHOUT_CONNECTION_TIMEOUT
  {
    name: 'touch-counts-latest-timeout',
    explanation: 'Activity extends a session only by the timeout of an abandoned handshake.',
    scenario: 'abandoned-handshake',
    edits: [
      {
        file: leaderSessions,
        original: 'Math.max(timeoutMs, session.latestTimeoutMs)',
        replacement: 'session.latestTimeoutMs',
      },
    ],
  },
  // WITHOUT_LOGGED_TIMEOUT
  {
    name: 'longer-timeout-not-logged',
    explanation: 'The next leader does not learn that a session has been granted a longer timeout.',
    scenario: 'failover-after-longer-timeout',
    edits: [
      {
        file: leaderSessions,
        original: 'tree.timeoutMsBySession.get(session.id) ?? 0',
        replacement: 'Infinity',
      },
    ],
  },
  // WITHOUT_HANDSHAKE_DOUBT
  {
    name: 'handshake-trusted',
    explanation: 'A server answers a handshake that only a deposed leader has accepted.',
    scenario: 'handshake-at-deposed-leader',
    edits: [
      { file: serverLeases, original: 'Math.min(atMs, this.#leaderMs)', replacement: 'atMs' },
    ],
  },
  // WITHOUT_OUTPUT_LIMIT
  {
    name: 'output-outlasts-lease',
    explanation: 'A server sends output although the lease of the connection has ended.',
    scenario: 'handshake-at-deposed-leader',
    edits: [{ file: serverLeases, original: 'nowMs <= lease.untilMs ||', replacement: 'true ||' }],
  },
  // WITHOUT_HANDSHAKE_RESET
  {
    name: 'handshake-outlasts-term',
    explanation: 'A receipt of one leader confirms a handshake that its predecessor accepted.',
    scenario: 'closing-session-resumed',
    edits: [{ file: serverLeases, original: 'this.#term++', replacement: '' }],
  },
  // WITHOUT_ROUND_RESET
  {
    name: 'round-outlasts-term',
    explanation:
      'Activity that only a deposed leader has heard of counts as confirmed in the next term.',
    scenario: 'closing-session-resumed',
    edits: [
      {
        file: serverLeases,
        original: 'connection.lease.askedMs = connection.lease.confirmedMs',
        replacement: 'this.#extend(connection, connection.lease.askedMs)',
      },
    ],
  },
  // WITHOUT_SEND_TIME
  {
    name: 'lease-counted-from-reply',
    explanation: 'A client counts its lease from the time at which it reads a reply.',
    scenario: 'reply-read-late',
    edits: [
      {
        file: clientLeases,
        original: 'sentAtMs + this.#promisedMs',
        replacement: 'this.#clock.nowMs() + this.#promisedMs',
      },
    ],
  },
  // WITHOUT_CLOCK_CHECK
  {
    name: 'held-without-clock',
    explanation: 'After a pause, a lock counts as held until its timer has run.',
    scenario: 'paused-holder',
    edits: [{ file: ownNode, original: 'this.#lease?.leftMs === 0', replacement: 'false' }],
  },
  // WITHOUT_STEP_CHECK
  {
    name: 'lease-time-overstated',
    explanation:
      'A lease reports a sixth of the timeout too much, so a holder begins steps until the lease ends.',
    scenario: 'stranded-holder-in-steps',
    edits: [
      {
        file: clientLeases,
        original: '? sessionLeftMs : 0',
        replacement: '? sessionLeftMs + this.#timeoutMs / 6 : 0',
      },
    ],
  },
  // WITHOUT_CLOSE_NOTICE
  {
    name: 'close-without-notice',
    explanation: 'A closing client notifies its holders only after the server has answered.',
    scenario: 'closing-holder',
    edits: [
      {
        file: 'client/src/session/shared-session.ts',
        original: 'if (this.#isClosing) return\n    this.#isClosing = true',
        replacement: 'this.#isClosing = true\n    return',
      },
    ],
  },
  {
    name: 'recovered-lock-without-lease',
    explanation: 'A lock whose node was found after a lost reply gets no lease.',
    scenario: 'recovered-holder',
    edits: [
      {
        file: 'recipes/src/foundation/protected-create.ts',
        original: 'createdNode({ path, stat })',
        replacement: '((zk.foundPath = path), createdNode({ path, stat }))',
      },
      {
        file: ownNode,
        original: "policy !== 'lease'",
        replacement: "policy !== 'lease' || this.zk.foundPath === this.path",
      },
    ],
  },
]
