import type { GroupId } from '@quorate/partition/model/records'
import type { Checker } from '../../../checkers/checker.ts'
import { NeedlessReloads } from '../../../checkers/sessions/needless-reloads.ts'
import type { Observation } from '../../../history/observation.ts'
import { driftPpmMax } from '../../../host.ts'
import { usPerMs } from '../../../world.ts'

interface Connection {
  readonly server: string
  /** Undefined before the handshake and after a closeSession, when the gateway's other limits apply. */
  timeoutMs?: number | undefined
  /** For each unanswered ping, whether it was sent after the server's last term in the root group had ended. */
  readonly pingsAreLate: boolean[]
}

/** A gateway that does not hold its lanes learns of the end of a term a little later. */
const noticeUs = 100 * usPerMs

/**
 * Without a leader in the root group, a gateway cannot know that a session is alive.
 *
 * 1. It answers no ping that was sent after its term ended.
 * 2. It closes its connections within a third of their session timeouts, or as soon afterwards as its process runs.
 *
 * A gateway also closes the connections that use a replica which reloads its tree, so no replica may do that without need.
 */
export class HeldGateways implements Checker {
  readonly name = 'held-gateways'
  readonly reads: Checker['reads'] = ['accepted', 'connected', 'invoked', 'replied', 'serverClosed']
  readonly #connections = new Map<number, Connection>()
  /** The servers that are between two terms of the root group. */
  readonly #endedAtUsByServer = new Map<string, number>()
  readonly #reloadsByReplica = new Map<string, NeedlessReloads>()

  observe(observation: Observation): string | undefined {
    if (!('connection' in observation)) return undefined
    const id = observation.connection
    if (observation.type === 'accepted')
      this.#connections.set(id, { server: observation.server, pingsAreLate: [] })
    if (observation.type === 'serverClosed') this.#connections.delete(id)
    const connection = this.#connections.get(id)
    if (connection === undefined) return undefined
    if (observation.type === 'connected') connection.timeoutMs = observation.timeoutMs
    if (observation.type === 'invoked') {
      const { type } = observation.operation
      if (type === 'closeSession') connection.timeoutMs = undefined
      if (type === 'ping')
        connection.pingsAreLate.push(this.#endedAtUsByServer.has(connection.server))
    }
    const isPingReply = observation.type === 'replied' && observation.operation?.type === 'ping'
    return isPingReply && connection.pingsAreLate.shift() === true
      ? `${connection.server} answers a ping on n${id} while the root group has no leader`
      : undefined
  }

  observeReplica(group: GroupId, observation: Observation, atUs: number): string | undefined {
    if (!('server' in observation)) return undefined
    const replica = `group ${group}: ${observation.server}`
    const reloads = this.#reloadsByReplica.get(replica) ?? new NeedlessReloads()
    this.#reloadsByReplica.set(replica, reloads)
    const problem = reloads.observe(observation, atUs)
    if (problem !== undefined) return `${replica} ${problem}`
    return group === 0 ? this.#observeRoot(observation, atUs) : undefined
  }

  #observeRoot(observation: Observation, atUs: number): string | undefined {
    const { type } = observation
    if (
      type !== 'termStarted' &&
      type !== 'termEnded' &&
      type !== 'serverEnded' &&
      type !== 'ticked'
    )
      return undefined
    const { server } = observation
    if (type === 'termEnded') this.#endedAtUsByServer.set(server, atUs)
    const endedAtUs = this.#endedAtUsByServer.get(server)
    if (type === 'termStarted' || type === 'serverEnded') this.#endedAtUsByServer.delete(server)
    for (const [id, connection] of this.#connections) {
      if (connection.server !== server) continue
      const limitUs = ((connection.timeoutMs ?? Infinity) / 3) * usPerMs * (1 + driftPpmMax / 1e6)
      if (type === 'serverEnded') this.#connections.delete(id)
      else if (type === 'termStarted') connection.pingsAreLate.fill(false)
      else if (type === 'ticked' && atUs > (endedAtUs ?? Infinity) + limitUs + noticeUs)
        return `${server} still holds n${id} after a third of its session timeout without a leader`
    }
    return undefined
  }
}
