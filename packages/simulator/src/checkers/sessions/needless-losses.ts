import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Observation, Outage } from '../../history/observation.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'

/** The longest interruption that a change of leader causes. */
const electionMs = 1_500
/** This long after the random faults, servers have restarted and messages in flight have arrived. */
const calmAfterMs = 3_000

interface Cause extends Omit<Outage, 'type'> {
  endUs: number
}

/**
 * A real client loses a lock, leadership or session only if the faults give a cause. Its own workload is never one.
 *
 * A cause is an outage of at least half the client's session timeout that has ended at most two timeouts ago. Without partitions, the end of
 * a server's term counts as a short outage. The whole phase of random faults counts as a long one. A local session needs no cause, because
 * it ends whenever its client changes servers.
 */
export class NeedlessLosses implements Checker {
  readonly name = 'needless-losses'
  readonly reads: Checker['reads'] = [
    'applied',
    'outage',
    'faultsEnded',
    'termEnded',
    'serverEnded',
    'lost',
  ]
  readonly #causes: Cause[] = []
  /** Undefined if all sessions are global. */
  readonly #globalSessions: Set<SessionId> | undefined

  constructor(hasLocalSessions = false) {
    if (hasLocalSessions) this.#globalSessions = new Set()
  }

  observe(observation: Observation, nowUs: number): string | undefined {
    if (observation.type === 'applied') {
      const { header, body } = observation.txn
      if (body.type === OpCode.createSession) this.#globalSessions?.add(header.clientId)
      return undefined
    }
    if (observation.type === 'faultsEnded') {
      for (const it of this.#causes) it.endUs = Math.min(it.endUs, nowUs + calmAfterMs * usPerMs)
      return undefined
    }
    if (observation.type !== 'lost') {
      const outage = observation.type === 'outage' ? observation : { durationMs: electionMs }
      this.#causes.push({ ...outage, endUs: nowUs + outage.durationMs * usPerMs })
      return undefined
    }
    const { client, session, what, timeoutMs } = observation
    if (this.#globalSessions?.has(session) === false) return undefined
    const hasCause = this.#causes.some(
      (it) =>
        (it.onlyFor ?? client) === client &&
        it.durationMs >= timeoutMs / 2 &&
        nowUs <= it.endUs + 2 * timeoutMs * usPerMs,
    )
    return hasCause
      ? undefined
      : `${client} has lost ${what}, although no fault has lasted for half its timeout of ${timeoutMs} ms`
  }
}
