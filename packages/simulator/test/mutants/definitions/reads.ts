/** What clients are shown. */
import type { Mutant } from '../mutant.ts'

export const readMutants: readonly Mutant[] = [
  {
    name: 'sync-misses-early-commit',
    explanation: 'A leader answers a `sync` before it has applied what a follower committed early.',
    consensus: 'raft',
    hasSteadyLoad: true,
    edits: [
      {
        file: 'replica/src/roles/leader-barriers.ts',
        original: 'this.#term.confirmLeadership(',
        replacement:
          "this.#term[this.#term.offeredZxid >= 0 ? 'confirmQuorum' : 'confirmLeadership'](",
      },
      {
        file: 'replica/src/roles/leader-authority.ts',
        original: 'this.#term.confirmLeadership(',
        replacement:
          "this.#term[this.#term.offeredZxid >= 0 ? 'confirmQuorum' : 'confirmLeadership'](",
      },
    ],
  },
  {
    name: 'handshake-misses-early-commit',
    explanation:
      'A leader resumes a session before it has applied what the client saw at a follower.',
    edits: [
      {
        file: 'replica/src/sessions/leader-sessions.ts',
        original: 'this.#term.catchUp(reached, session.learnerBits)',
        replacement: 'reached()',
      },
    ],
  },
  {
    name: 'handshake-waits-for-all-proposals',
    explanation:
      'While an offer is undelivered, no session is resumed until all proposals are committed.',
    edits: [
      {
        file: 'replica/src/sessions/leader-sessions.ts',
        original: 'this.#term.catchUp(reached, session.learnerBits)',
        replacement: `if (this.#term.offeredZxid > this.#parts.tree.lastZxid) this.#term.confirmLeadership(reached)
    else reached()`,
      },
    ],
  },
  {
    name: 'read-waits-for-all-proposals',
    faultNames: ['disk.stall-commits'],
    explanation:
      'A leader that may trail a follower delays each `exists` until all proposals are committed.',
    edits: [
      {
        file: 'replica/src/connection/client-input.ts',
        original: '    const verdict = this.#front.admit(connection, bytes, start, end)',
        replacement: `    const term = this.#host.authority.leaderTerm
    if (session !== undefined && bytes[start + 7] === 3 && term?.offeredZxid > this.#host.lastZxid && !connection.hasWaited) {
      connection.flow.throttle()
      term.confirmLeadership(() => {
        connection.hasWaited = true
        this.#unthrottle(connection)
        this.waitEnded(connection)
      })
      return 'later'
    }
    connection.hasWaited = false
    const verdict = this.#front.admit(connection, bytes, start, end)`,
      },
    ],
  },
  {
    name: 'commit-overtakes-sync',
    explanation: 'A leader commits a write before it answers a `sync` that was forwarded earlier.',
    edits: [
      {
        file: 'consensus/src/zab/leader/broadcast.ts',
        original: '      this.#parts.committing(head.zxid)\n',
        replacement: '',
      },
    ],
  },
  {
    name: 'linearizable-read-unconfirmed',
    explanation:
      'A leader answers `sync` calls and linearizable reads without confirming its leadership.',
    scenario: 'sync-at-deposed-leader',
    edits: [
      {
        file: 'replica/src/roles/leader-barriers.ts',
        original: 'this.#term.confirmLeadership(() => {\n      this.#waitingCount--',
        replacement: ';((confirm: () => void) => confirm())(() => {\n      this.#waitingCount--',
      },
    ],
  },
  {
    name: 'confirmed-by-minority',
    explanation: 'Leadership is confirmed without ping replies from a quorum.',
    isAlwaysSearched: true,
    scenario: 'sync-at-deposed-leader',
    edits: [
      {
        file: 'consensus/src/zab/leader/leadership-confirmation.ts',
        original: '    if (!isConfirmed) {\n',
        replacement: '    if (false) {\n',
      },
    ],
  },
  {
    name: 'shared-reply-never-invalidated',
    explanation: 'A shared reply is sent again after its node has changed.',
    isAlwaysSearched: true,
    edits: [
      {
        file: 'replica/src/front/shared-replies.ts',
        original: 'body === undefined || !endsWith(body.bytes, ending)',
        replacement: 'body === undefined',
      },
    ],
  },
  {
    name: 'read-overtakes-write',
    explanation: 'A read is answered while an earlier write on the same connection is in flight.',
    edits: [
      {
        file: 'replica/src/requests/request-router.ts',
        original: `if (!connection.requests.hasInFlight)
      return this.#answer(connection, bytes, start, end, connection.requestedAtMs)`,
        replacement: `if (true)
      return this.#answer(connection, bytes, start, end, connection.requestedAtMs)`,
      },
    ],
  },
]
