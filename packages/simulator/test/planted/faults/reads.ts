/** What clients are shown. */
import type { PlantedFault } from '../planted-fault.ts'

export const readFaults: readonly PlantedFault[] = [
  {
    name: 'sync-answered-by-follower',
    explanation: 'A follower answers a `sync` without asking its leader.',
    edits: [
      {
        file: 'replica/src/roles/learner-authority.ts',
        original: `    this.#syncs.push(answered)
    this.#term.sync(forwardedOf(request, OpCode.sync, body))`,
        planted: '    answered()',
      },
    ],
  },
  {
    name: 'sync-misses-early-commit',
    explanation: 'A leader answers a `sync` before it has applied what a follower committed early.',
    consensus: 'raft',
    hasSteadyLoad: true,
    edits: [
      {
        file: 'replica/src/roles/leader-barriers.ts',
        original: 'this.#term.confirmLeadership(',
        planted: "this.#term[this.#term.offeredZxid >= 0 ? 'confirmQuorum' : 'confirmLeadership'](",
      },
      {
        file: 'replica/src/roles/leader-authority.ts',
        original: 'this.#term.confirmLeadership(',
        planted: "this.#term[this.#term.offeredZxid >= 0 ? 'confirmQuorum' : 'confirmLeadership'](",
      },
    ],
  },
  {
    name: 'handshake-misses-early-commit',
    explanation:
      'A leader resumes a session before it has applied what the client saw at a follower.',
    edits: [
      {
        file: 'replica/src/roles/leader-sessions.ts',
        original: 'this.#term.catchUp === undefined',
        planted: 'true',
      },
    ],
  },
  {
    name: 'handshake-waits-for-all-proposals',
    explanation:
      'While an offer is undelivered, no session is resumed until all proposals are committed.',
    edits: [
      {
        file: 'replica/src/roles/leader-sessions.ts',
        original: 'else this.#term.catchUp(reached, session.learnerBits)',
        planted: `else if (this.#term.offeredZxid > this.#parts.tree.lastZxid) this.#term.confirmLeadership(reached)
    else reached()`,
      },
    ],
  },
  {
    name: 'read-waits-for-all-proposals',
    explanation:
      'A leader that may trail a follower delays each `exists` until all proposals are committed.',
    edits: [
      {
        file: 'replica/src/connection/client-input.ts',
        original: '    const verdict = this.#front.admit(connection, bytes, start, end)',
        planted: `    const term = this.#host.authority.leaderTerm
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
        planted: '',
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
        planted: ';((confirm: () => void) => confirm())(() => {\n      this.#waitingCount--',
      },
      {
        file: 'replica/src/roles/leader-authority.ts',
        original: 'this.#term.confirmLeadership(() => this.#term.answerSync(learner))',
        planted: 'this.#term.answerSync(learner)',
      },
    ],
  },
  {
    name: 'confirmed-by-minority',
    explanation: 'Leadership is confirmed without ping replies from a quorum.',
    scenario: 'sync-at-deposed-leader',
    edits: [
      {
        file: 'consensus/src/zab/leader/leadership-confirmation.ts',
        original: '    if (!isConfirmed) {\n',
        planted: '    if (false) {\n',
      },
    ],
  },
  {
    name: 'served-while-looking',
    explanation: 'A server keeps serving clients after its term has ended.',
    edits: [
      {
        file: 'replica/src/composition/term-host.ts',
        original: `    if (this.#canHold && this.#isServing) this.#holdConnections(contactMs)
    else this.#endService()
`,
        planted: '',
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
        planted: 'body === undefined',
      },
    ],
  },
  {
    name: 'sliced-events-after-replies',
    explanation:
      'Events that wait for a later slice are overtaken by the replies of their connection.',
    isAlwaysSearched: true,
    edits: [
      {
        file: 'replica/src/front/front-connection.ts',
        original: '  resetStats(): void {',
        planted: `  setAside(): void {
    this.aside = this.#out.bytes.slice(0, this.#out.position)
    this.#out.position = 0
  }

  putBack(): void {
    const later = this.#out.bytes.slice(0, this.#out.position)
    this.#out.position = 0
    this.output().writeBytes(this.aside)
    this.output().writeBytes(later)
  }

  resetStats(): void {`,
      },
      {
        file: 'replica/src/front/front-end.ts',
        original: 'connection.isPostponed = true',
        planted: 'connection.isPostponed = true\nconnection.setAside()',
      },
      {
        file: 'replica/src/front/front-end.ts',
        original: 'connection.isPostponed = false',
        planted: 'connection.isPostponed = false\nconnection.putBack()',
      },
    ],
  },
  {
    name: 'read-overtakes-write',
    explanation: 'A read is answered while an earlier write on the same connection is in flight.',
    edits: [
      {
        file: 'replica/src/requests/request-router.ts',
        original: `} else if (!connection.requests.hasInFlight) {
      this.#answer(connection, bytes, start, end, connection.requestedAtMs)`,
        planted: `} else if (true) {
      this.#answer(connection, bytes, start, end, connection.requestedAtMs)`,
      },
    ],
  },
  {
    name: 'replies-out-of-order',
    explanation:
      'A reply is sent as soon as it is ready, ahead of the replies to earlier requests.',
    scenario: 'refusal-behind-write',
    edits: [
      {
        file: 'replica/src/connection/reply-order.ts',
        original: `else if (request.ordinal === connection.requests.answeredCount + 1) {
      connection.endReply()`,
        planted: `else if (true) {
      connection.endReply()`,
      },
      {
        file: 'replica/src/connection/reply-order.ts',
        original: `else if (request.ordinal === connection.requests.answeredCount + 1) {
      answer()`,
        planted: `else if (true) {
      answer()`,
      },
    ],
  },
]
