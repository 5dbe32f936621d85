/**
 * One server as the suite sees it. It is the engine's host, checks every call that it receives, and calls the engine as a replica would.
 *
 * 1. The host of a term that has ended receives no calls.
 * 2. A confirmed leader had no successor when it asked, and has delivered everything that any server had delivered by then.
 * 3. A sync is answered after everything that the leader had delivered when it answered. Answers arrive in order.
 * 4. Forwarded requests arrive in the order in which they were sent, each once.
 */
import type {
  ForwardedRequest,
  LeaderHost,
  LeaderTerm,
  Learner,
  LearnerHost,
  LearnerTerm,
  Proposal,
  Term,
} from '@quorate/consensus/engine/terms'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { type Agreement, ComplianceViolation, show, transactionOf } from './agreement.ts'
import type { EngineHost } from './engine-ensemble.ts'
import { textTransaction } from './text-transaction.ts'

interface Submission {
  readonly zxid: number
  readonly text: string
}

/** What the servers of one run share. */
export interface ObservationParts {
  readonly agreement: Agreement
  ledgerOf(serverId: number): readonly Proposal[]
  /** Records a violation. The run ends after this event. */
  failed(violation: Error): void
  /** How much a leader had delivered when it answered a sync, by epoch, learner and cxid. */
  readonly syncsAnsweredAt: Map<string, number>
}

export class ObservedServer implements EngineHost {
  readonly id: number
  isUp = false
  term: Term | undefined
  /** The number of transactions that it has. Valid during a term. */
  position = 0
  /** Texts submitted in the present or last term of leading, in their order. */
  submitted: string[] = []
  /** What a leader does with a request that a learner forwards. */
  onForwarded: (learner: Learner, request: ForwardedRequest) => void = () => {}
  onDelivered: (text: string) => void = () => {}
  /** cxids of the requests that came from a learner, in their order. */
  readonly forwardedBy: Map<Learner, number[]> = new Map()
  /** The active sessions that were reported to this leader. */
  readonly touched: bigint[] = []
  /** The active sessions to report with the next ping. */
  touches: SessionId[] = []
  readonly revalidations: { readonly session: bigint; readonly isValid: boolean }[] = []
  syncsAsked = 0
  syncsAnswered = 0
  confirmations = 0
  readonly #parts: ObservationParts
  #undelivered: Submission[] = []
  #cxid = 0
  /** The cxids of the unanswered syncs. */
  #syncCxids: number[] = []
  #textCount = 0

  constructor(id: number, parts: ObservationParts) {
    this.id = id
    this.#parts = parts
  }

  get leading(): LeaderTerm {
    if (this.term?.role !== 'leading') throw new Error(`server ${this.id} is not the leader`)
    return this.term
  }

  get learning(): LearnerTerm {
    if (this.term === undefined || this.term.role === 'leading')
      throw new Error(`server ${this.id} is not a follower or observer`)
    return this.term
  }

  get isLeading(): boolean {
    return this.term?.role === 'leading'
  }

  /** The server was crashed. */
  crashed(): void {
    this.isUp = false
    this.term = undefined
  }

  // What the suite does as a replica.

  /** Submits a transaction with a text of its own. @returns the text */
  submit(): string {
    const text = `${this.id}#${this.leading.epoch}#${this.#textCount++}`
    const zxid = this.leading.nextZxid()
    const bytes = textTransaction(zxid, text)
    this.submitted.push(text)
    this.#undelivered.push({ zxid, text })
    this.leading.submit({ zxid, bytes })
    // A replica reuses this buffer for its next transaction.
    bytes.fill(0xff)
    return text
  }

  /** Asks for a confirmation, and checks it when it arrives. */
  confirm(confirmed: () => void = () => {}): void {
    const { agreement } = this.#parts
    const { epoch } = this.leading
    const epochMax = agreement.epochMax
    const positionMin = Math.max(agreement.order.length, this.position + this.#undelivered.length)
    const { term } = this
    this.leading.confirmLeadership(() =>
      this.#recordingViolations(() => {
        if (term !== this.term)
          throw new ComplianceViolation(
            `the leadership of server ${this.id} was confirmed after its term ended`,
          )
        if (epochMax > epoch)
          throw new ComplianceViolation(
            `the leadership of server ${this.id} was confirmed in epoch ${epoch}, although epoch ${epochMax} began before the request`,
          )
        if (this.position < positionMin)
          throw new ComplianceViolation(
            `the leadership of server ${this.id} was confirmed after ${this.position} deliveries, but ${positionMin} preceded the request`,
          )
        this.confirmations++
        confirmed()
      }),
    )
  }

  /** Forwards a request. @returns its cxid, one more than the last one's */
  forward(): number {
    this.learning.forward(this.#request(OpCode.setData))
    return this.#cxid
  }

  sync(): void {
    this.syncsAsked++
    this.learning.sync(this.#request(OpCode.sync))
  }

  // Calls from the engine.

  leadingStarted(term: LeaderTerm): LeaderHost {
    this.#started(term)
    this.submitted = []
    this.#undelivered = []
    this.forwardedBy.clear()
    this.#recordingViolations(() => {
      const ledger = this.#parts.ledgerOf(this.id)
      this.#parts.agreement.leadingStarted(this.id, term.epoch, ledger)
      this.position = ledger.length
    })
    return {
      deliver: (proposal) => this.#during(term, () => this.#delivered(proposal, true)),
      requestForwarded: (learner, request) =>
        this.#during(term, () => this.#forwarded(learner, request)),
      syncAsked: (learner, request) => this.#during(term, () => this.#answerSync(learner, request)),
      revalidationAsked: (learner, session) =>
        this.#during(term, () => term.answerRevalidation(learner, session, session % 2n === 0n)),
      sessionTouched: (_learner, session) =>
        this.#during(term, () => {
          this.touched.push(session)
        }),
      learnerLeft: () => this.#during(term, () => {}),
    }
  }

  learningStarted(term: LearnerTerm): LearnerHost {
    this.#started(term)
    this.syncsAsked = 0
    this.syncsAnswered = 0
    this.#syncCxids = []
    this.#recordingViolations(() => {
      const ledger = this.#parts.ledgerOf(this.id)
      this.#parts.agreement.learningStarted(this.id, ledger)
      this.position = ledger.length
    })
    return {
      deliver: (proposal) => this.#during(term, () => this.#delivered(proposal, false)),
      syncAnswered: () => this.#during(term, () => this.#syncAnswered(term.epoch)),
      revalidated: (session, isValid) =>
        this.#during(term, () => {
          this.revalidations.push({ session, isValid })
        }),
      sessionMoved: () => this.#during(term, () => {}),
      takeTouches: (touch) =>
        this.#during(term, () => {
          for (const session of this.touches) touch(session, 1_000)
          this.touches = []
        }),
    }
  }

  termEnded(): void {
    this.#recordingViolations(() => {
      if (this.term === undefined)
        throw new ComplianceViolation(`server ${this.id} ends a term that has not begun`)
    })
    this.term = undefined
  }

  membershipChanged(): void {}

  #started(term: Term): void {
    this.#recordingViolations(() => {
      if (this.term !== undefined)
        throw new ComplianceViolation(
          `server ${this.id} begins a term before its previous term has ended`,
        )
    })
    this.term = term
  }

  #delivered(proposal: Proposal, isLeading: boolean): void {
    const transaction = transactionOf(proposal)
    if (isLeading) {
      const next = this.#undelivered.shift()
      if (next?.zxid !== transaction.zxid || next.text !== transaction.text)
        throw new ComplianceViolation(
          `server ${this.id} delivers ${show(transaction)}, but its next submission is ${next === undefined ? 'missing' : show(next)}`,
        )
    }
    this.#parts.agreement.has(this.id, this.position, transaction)
    this.position++
    this.onDelivered(transaction.text)
  }

  #forwarded(learner: Learner, request: ForwardedRequest): void {
    const cxids = this.forwardedBy.get(learner) ?? []
    this.forwardedBy.set(learner, cxids)
    if (request.cxid <= (cxids.at(-1) ?? 0))
      throw new ComplianceViolation(
        `request ${request.cxid} of server ${learner.serverId} arrived after request ${cxids.at(-1)}`,
      )
    cxids.push(request.cxid)
    this.onForwarded(learner, request)
  }

  #answerSync(learner: Learner, { cxid }: ForwardedRequest): void {
    const { syncsAnsweredAt } = this.#parts
    syncsAnsweredAt.set(syncKey(this.leading.epoch, learner.serverId, cxid), this.position)
    this.leading.answerSync(learner)
  }

  #syncAnswered(epoch: number): void {
    this.syncsAnswered++
    const cxid = this.#syncCxids.shift()
    const position = this.#parts.syncsAnsweredAt.get(syncKey(epoch, this.id, cxid ?? 0))
    if (position === undefined)
      throw new ComplianceViolation(
        `server ${this.id} received a sync reply that the leader did not send`,
      )
    if (this.position < position)
      throw new ComplianceViolation(
        `server ${this.id} received a sync reply after ${this.position} deliveries, but the leader had made ${position}`,
      )
  }

  #request(type: number): ForwardedRequest {
    this.#cxid++
    if (type === OpCode.sync) this.#syncCxids.push(this.#cxid)
    return {
      session: 7n as SessionId,
      cxid: this.#cxid,
      type,
      body: new Uint8Array(0),
      identities: [],
    }
  }

  #during(term: Term, run: () => void): void {
    this.#recordingViolations(() => {
      if (term !== this.term)
        throw new ComplianceViolation(
          `server ${this.id} received an event for its term in epoch ${term.epoch}, which has ended`,
        )
      run()
    })
  }

  /** An engine may catch what its host throws, so violations are recorded instead. */
  #recordingViolations(run: () => void): void {
    try {
      run()
    } catch (error) {
      this.#parts.failed(error as Error)
    }
  }
}

function syncKey(epoch: number, serverId: number, cxid: number): string {
  return `${epoch}/${serverId}/${cxid}`
}
