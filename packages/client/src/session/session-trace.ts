/** Reports a session's calls and connections to the tracer, with the session ID. */
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import type { Call } from '../calls/call.ts'
import type { ServerAddress } from '../connection/server-address.ts'
import type { SessionClaim } from './session-claim.ts'
import type { TracedConnection, Tracer } from '../tracer.ts'

export class SessionTrace {
  readonly #tracer: Tracer | undefined
  readonly #claim: SessionClaim

  constructor(tracer: Tracer | undefined, claim: SessionClaim) {
    this.#tracer = tracer
    this.#claim = claim
  }

  /** @param server the connected server, if any */
  called(call: Call, server: ServerAddress | undefined): void {
    if (!this.#tracer?.isActive) return
    const { name: op, path } = call.operation
    const sessionId = this.#claim.identity?.id
    const settled = this.#tracer.callStarted({ op, path, sessionId, server })
    call.tracedXid = 0
    call.onSettled((error) => {
      const id = sessionId ?? this.#claim.identity?.id
      settled(error, id && call.tracedXid ? `${formatSessionId(id)}/${call.tracedXid}` : undefined)
    })
  }

  connectionChanged(type: TracedConnection['type'], server: ServerAddress, cause?: unknown): void {
    this.#tracer?.connectionChanged({
      type,
      server,
      sessionId: this.#claim.identity?.id,
      ...(cause === undefined ? {} : { cause }),
    })
  }
}
