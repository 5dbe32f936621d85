import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import type { Checker } from '../checker.ts'

/**
 * A reconnecting client is told that its session has expired only after some leader has proposed closing it. (The session-lifetimes checker
 * verifies that this was not too early.) Sessions that began as local sessions are skipped. So are refusals by a read-only server, which,
 * as in Apache ZooKeeper, treats a session created after it was partitioned as expired.
 */
export class SessionRefusals implements Checker {
  readonly name = 'session-refusals'
  readonly reads: Checker['reads'] = ['connected', 'proposed', 'refused']
  readonly #sessions = new Set<SessionId>()
  /** Sessions that were global from the start. */
  readonly #global = new Set<SessionId>()
  readonly #ended = new Set<SessionId>()

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'connected':
        if (observation.isReadOnly !== true) this.#sessions.add(observation.session)
        return undefined
      case 'proposed': {
        const { header, body } = observation.txn
        if (body.type === OpCode.createSession && !this.#sessions.has(header.clientId))
          this.#global.add(header.clientId)
        if (body.type === OpCode.closeSession) this.#ended.add(header.clientId)
        return undefined
      }
      case 'refused': {
        const { client, session, isReadOnly } = observation
        return isReadOnly || !this.#global.has(session) || this.#ended.has(session)
          ? undefined
          : `${client} is told that its session ${session} has expired, but no server proposed closing it`
      }
      default:
        return undefined
    }
  }
}
