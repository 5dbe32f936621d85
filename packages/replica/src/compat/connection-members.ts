/** The deprecated members of `ClientConnection`, which inherits them. Their setters bypass the checks of its parts. */
import type { InputPhase } from '../front/flow-control.ts'
import type {
  DeferredRequest,
  OutstandingRequests,
  RequestLoad,
} from '../connection/outstanding-requests.ts'
import { FrontConnection } from '../front/front-connection.ts'

export abstract class DeprecatedConnectionMembers extends FrontConnection {
  abstract readonly requests: OutstandingRequests

  /** @deprecated Use `flow.phase`. */
  get isConnecting(): boolean {
    return this.flow.phase === 'connecting'
  }

  set isConnecting(isConnecting: boolean) {
    this.#setPhase('connecting', isConnecting)
  }

  /** @deprecated Use `flow.phase`. */
  get isRefused(): boolean {
    return this.flow.phase === 'refused'
  }

  set isRefused(isRefused: boolean) {
    this.#setPhase('refused', isRefused)
  }

  /** @deprecated Use `flow.isThrottled`. */
  get isThrottled(): boolean {
    return this.flow.isThrottled
  }

  set isThrottled(isThrottled: boolean) {
    this.flow.overwrite({ isThrottled })
  }

  /** @deprecated Use `flow.isBacklogged`. */
  get isBacklogged(): boolean {
    return this.flow.isBacklogged
  }

  set isBacklogged(isBacklogged: boolean) {
    this.flow.overwrite({ isBacklogged })
  }

  /** @deprecated Use `flow.parkedRequest`. */
  get parkedRequest(): Uint8Array | undefined {
    return this.flow.parkedRequest
  }

  set parkedRequest(parkedRequest: Uint8Array | undefined) {
    this.#setPhase('parked', parkedRequest !== undefined)
    this.flow.overwrite({ parkedRequest })
  }

  /** @deprecated Use `requests.submittedCount`. */
  get writesSubmitted(): number {
    return this.requests.submittedCount
  }

  set writesSubmitted(submittedCount: number) {
    this.requests.overwrite({ submittedCount })
  }

  /** @deprecated Use `requests.answeredCount`. */
  get writesAnswered(): number {
    return this.requests.answeredCount
  }

  set writesAnswered(answeredCount: number) {
    this.requests.overwrite({ answeredCount })
  }

  /** @deprecated Use `requests.barrierCount`. */
  get barrierCount(): number {
    return this.requests.barrierCount
  }

  set barrierCount(barrierCount: number) {
    this.requests.overwrite({ barrierCount })
  }

  /** @deprecated Use `requests.deferred`. */
  get deferred(): DeferredRequest[] {
    return this.requests.deferred as DeferredRequest[]
  }

  /** @deprecated Use `requests.deferredBytes`. */
  get deferredBytes(): number {
    return this.requests.deferredBytes
  }

  set deferredBytes(deferredBytes: number) {
    this.requests.overwrite({ deferredBytes })
  }

  /** @deprecated Use `requests.blocked`. */
  get deferredBehindWrites(): RequestLoad {
    return this.requests.blocked
  }

  set deferredBehindWrites(blocked: RequestLoad) {
    this.requests.overwrite({ blocked })
  }

  /** @deprecated Use `requests.answerBytes`. */
  get deferredAnswerBytes(): number {
    return this.requests.answerBytes
  }

  set deferredAnswerBytes(answerBytes: number) {
    this.replyAccount.reservedBytes = answerBytes
  }

  /** @deprecated Use {@link takeReply}. */
  cutReply(): Uint8Array {
    return this.takeReply()
  }

  /** Enters or leaves a phase. */
  #setPhase(phase: InputPhase, isIn: boolean): void {
    if (isIn) this.flow.overwrite({ phase })
    else if (this.flow.phase === phase)
      this.flow.overwrite({ phase: this.session === undefined ? 'new' : 'serving' })
  }
}
